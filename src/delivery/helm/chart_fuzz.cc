// Any bytes as the files of a chart, with a zero between them: an Error or objects, in bounded time and memory.
#include <cstdint>

#include "delivery/helm/chart.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  static constexpr const char* kNames[] = {"templates/a.yaml",  "a.toml",     "values.yaml", "values.schema.json",
                                           "requirements.yaml", ".helmignore"};
  std::map<std::string, std::string> files{{"Chart.yaml", "{name: a, version: 1.0.0}"},
                                           {"charts/b/Chart.yaml", "{name: b, version: 1.0.0}"},
                                           {"templates/NOTES.txt", "{{ .Files.Get `a.toml` | fromToml | toToml }}"}};
  const auto parts = split({reinterpret_cast<const char*>(data), size}, '\0');
  for (size_t i = 0; i < std::min(parts.size(), std::size(kNames)); ++i) files[kNames[i]] = parts[i];
  if (const auto chart = helm::Chart::load(tree::Tree::of(files))) (void)chart->render({.name = "a"});
  return 0;
}
