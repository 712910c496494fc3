// ListPrinter: prints objects as one List in JSON, YAML or KYAML, or their names, without keeping them.
//
// The first megabytes of output are held back. A list of ordinary size is therefore printed whole or not at all, and a
// pager cannot delay its download. The end of a List, with its kind, is written only by finish(), so the output of a
// list that fails later is no valid object.
#pragma once

#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>

#include "kubectl/output/printer.h"
#include "lib/base/result.h"
#include "lib/json/json.h"
#include "lib/json/list_text.h"

namespace skerry::kubectl {

// The List in which kubectl prints several objects, without items.
Json empty_client_list();

class ListPrinter {
 public:
  static bool supports(output::Format format);

  ListPrinter(const output::OutputFormat& format, const output::OutputFlags& flags, std::ostream& out);

  Status add(Json object);
  void finish();

 private:
  void write(std::string_view text);

  const output::OutputFormat format_;
  const output::OutputFlags flags_;
  std::ostream& out_;
  std::optional<json::ListText> list_;  // none for names
  bool any_ = false, holding_back_ = true;
  std::string held_back_;
};

}  // namespace skerry::kubectl
