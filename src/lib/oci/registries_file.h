// Reads the registries.yaml of k3s. config/registries.yaml is an annotated example.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "lib/oci/registries.h"

namespace skerry::oci {

struct ParsedRegistries {
  RegistryOptions options;
  std::vector<std::string> warnings;  // one for each key or value that is ignored
};
// Fails only if the text as a whole is unusable, as when it is not YAML. Messages name `path` and the line.
Result<ParsedRegistries> parse_registries(std::string_view text, const std::string& path);

// A registries.yaml that is read again when it has changed. Thread-safe.
class RegistriesFile {
 public:
  // `base`: what does not come from the file. An empty path: there is no file.
  RegistriesFile(std::string path, RegistryOptions base) : path_(std::move(path)), base_(std::move(base)) {}
  // If the file becomes unusable, its last usable version stays in force. If there was none, this is an error, so that
  // nothing is pulled past a mandatory mirror. A missing file counts as empty.
  Result<std::shared_ptr<const RegistryOptions>> current();

 private:
  const std::string path_;
  const RegistryOptions base_;
  std::mutex mutex_;  // guards all below
  std::string stamp_;
  std::shared_ptr<const RegistryOptions> known_;
  Status broken_;
};

}  // namespace skerry::oci
