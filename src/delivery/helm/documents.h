// From what a template prints to objects. Internal.
#pragma once

#include "delivery/helm/rendering.h"

namespace skerry::helm {

struct Document {
  Json object;
  std::string text;  // empty without Release::keep_texts
};

// Appends the objects in `text`, which the template `file` has printed.
Result<void> read_documents(Rendering& rendering, const std::string& file, std::string_view text,
                            std::vector<Document>& out);

}  // namespace skerry::helm
