#include "ops/support/bundle.h"

#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/tree/tar.h"
#include "ops/support/redact.h"

namespace skerry::support {

void Bundle::add_text(const std::string& path, Result<std::string> text) {
  if (text) texts_[path] = std::move(*text);
  else note_missing(path, text.error().message);
}

void Bundle::note_missing(const std::string& what, const std::string& why) {
  texts_["missing.txt"] += what + " (" + why + ")\n";
}

bool Bundle::add_object(const std::string& resource, Json object) {
  redact(resource, object, scrubber_);
  std::string& lines = objects_[resource];
  if (lines.size() >= kMostBytesOfAKind) return false;
  lines += json::dump(object) + "\n";
  if (lines.size() >= kMostBytesOfAKind) note_missing("further " + resource, "there are too many");
  return true;
}

Result<std::string> Bundle::pack(const std::string& folder) const {
  std::map<std::string, std::string> files;
  for (const auto& [path, text] : texts_) files[folder + "/" + path] = scrubber_.scrub(text);
  for (const auto& [resource, lines] : objects_) {
    std::string& file = files[folder + "/objects/" + resource + ".yaml"];
    for (const std::string_view line : split(trim(lines), '\n')) {
      Json object = TRY(json::parse_json(line));
      scrub_strings(object, scrubber_);
      file += "---\n" + json::dump_yaml(object);
    }
  }
  return tree::to_tar_gz(tree::Tree::of(std::move(files)));
}

}  // namespace skerry::support
