// A temporary directory for tests. The product must not include this header; `make lint-changed` checks that.
#pragma once

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

// Write test_support::TempDir in full: some test files in the same compilation unit have a TempDir of their own.
namespace skerry::test_support {

// Creates an empty directory in $TMPDIR, and removes it with its contents on destruction. Throws if it cannot be
// created, which fails the test case.
class TempDir {
 public:
  TempDir() : path_(std::filesystem::canonical(std::filesystem::temp_directory_path()) / "skerry-test-XXXXXX") {
    if (mkdtemp(path_.data()) == nullptr) throw std::system_error(errno, std::generic_category(), path_);
  }
  TempDir(const TempDir&) = delete;
  TempDir& operator=(const TempDir&) = delete;
  ~TempDir() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  // Absolute, without symbolic links.
  const std::string& path() const { return path_; }
  // The path of an entry, which need not exist.
  std::string operator/(std::string_view name) const { return path_ + "/" + std::string(name); }

 private:
  std::string path_;
};

}  // namespace skerry::test_support
