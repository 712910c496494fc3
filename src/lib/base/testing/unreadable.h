// Makes a file or directory unreadable for a while, also for root. Only for tests.
#pragma once

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

namespace skerry::test_support {

// A link to itself takes its place, so opening it, or examining anything below it, fails with ELOOP.
class Unreadable {
 public:
  explicit Unreadable(std::string path) : path_(std::move(path)), aside_(path_ + ".readable") {
    std::filesystem::rename(path_, aside_);
    std::filesystem::create_symlink(path_, path_);
  }
  Unreadable(const Unreadable&) = delete;
  Unreadable& operator=(const Unreadable&) = delete;
  // What has replaced the link stays, so that the test sees the damage.
  ~Unreadable() {
    std::error_code ignored;
    if (std::filesystem::is_symlink(path_, ignored) && std::filesystem::remove(path_, ignored))
      std::filesystem::rename(aside_, path_, ignored);
  }

 private:
  const std::string path_, aside_;
};

}  // namespace skerry::test_support
