#include "app/commands/reference.h"

#include <doctest/doctest.h>

#include <string>

#include "lib/os/files.h"

namespace skerry::app {

TEST_CASE("reference: the generated files match the command and option tables") {
  for (const GeneratedFile& file : generated_files()) {
    const std::string path(file.path);
    CAPTURE(path);
    const std::string text = os::read_file(path).value_or("");
    const size_t end_of_marker = text.find('\n', text.find(kGeneratedMarker));
    REQUIRE(end_of_marker != std::string::npos);
    const bool is_current = text.substr(end_of_marker + 1) == file.generate();
    CHECK_MESSAGE(is_current, "the file is stale: run `make docs`");
  }
}

}  // namespace skerry::app
