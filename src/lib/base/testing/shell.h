// Runs reference programs from unit tests. The product must not include this header.
#pragma once

#include <cstdio>
#include <stdexcept>
#include <string>

namespace skerry::test_support {

// Returns the standard output of a shell script. Throws if a command fails, which fails the test case.
inline std::string shell_output(const std::string& script, const std::string& directory = ".") {
  // NOLINTNEXTLINE(bugprone-command-processor): running a script of the test is its purpose
  FILE* pipe = popen(("set -e; cd '" + directory + "'; " + script).c_str(), "re");
  if (pipe == nullptr) throw std::runtime_error("cannot run: " + script);
  std::string output;
  for (int c = 0; (c = std::fgetc(pipe)) != EOF;) output += static_cast<char>(c);
  if (pclose(pipe) != 0) throw std::runtime_error("failed: " + script);
  return output;
}

}  // namespace skerry::test_support
