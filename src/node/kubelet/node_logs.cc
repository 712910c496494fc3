#include "node/kubelet/node_logs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/links.h"

namespace skerry::agent {
namespace {

std::string escape_html(std::string_view text) {
  std::string out;
  for (char c : text) {
    if (std::string_view("&<>\"'").find(c) == std::string_view::npos) out += c;
    else out += "&#" + std::to_string(c) + ";";
  }
  return out;
}

std::string html_listing(const std::string& directory, const std::vector<std::string>& names) {
  std::string html = "<!doctype html>\n<pre>\n";
  for (const std::string& name : names) {
    const char* slash = os::is_directory(directory + "/" + name) ? "/" : "";
    html += "<a href=\"" + url_encode(name) + slash + "\">" + escape_html(name) + slash + "</a>\n";
  }
  return html + "</pre>\n";
}

}  // namespace

Result<NodeLog> open_node_log(const std::string& directory, std::span<const std::string> path) {
  const Error not_found(Reason::kNotFound, "404 page not found");
  const std::string root = os::real_path(directory);
  if (path.empty() && !os::exists(root)) return NodeLog{os::Fd(), html_listing(root, {})};  // The first pod creates it.
  std::string wanted = root;
  for (const std::string& segment : path) {
    if (segment == ".." || segment.find_first_of(std::string_view("/\0", 2)) != std::string::npos) return not_found;
    wanted += "/" + segment;
  }
  // The links in containers/ are absolute, so they are resolved first. open_in_root() confines one that changes since.
  const std::string resolved = os::real_path(wanted) + "/";
  if (!resolved.starts_with(root + "/")) return not_found;
  // With O_PATH, a FIFO or a device is not opened.
  const auto handle = os::open_in_root(root, clean_path(resolved.substr(root.size())), O_PATH);
  struct stat status {};
  if (!handle || ::fstat(handle->get(), &status) != 0) return not_found;
  const std::string pinned = "/proc/self/fd/" + std::to_string(handle->get());
  if (S_ISDIR(status.st_mode)) return NodeLog{os::Fd(), html_listing(pinned, TRY(os::list_directory(pinned)))};
  if (!S_ISREG(status.st_mode)) return not_found;
  os::Fd file(::open(pinned.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return errno_error("open " + wanted, errno);
  return NodeLog{std::move(file), ""};
}

bool copy_node_log(const os::Fd& file, const LogSink& sink) {
  struct stat status {};
  if (::fstat(file.get(), &status) != 0) return false;
  std::string buffer(64 << 10, '\0');
  for (int64_t left = status.st_size; left > 0;) {
    const ssize_t size = ::read(file.get(), buffer.data(), static_cast<size_t>(std::min<int64_t>(left, 64 << 10)));
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return size == 0;  // It has been truncated.
    if (!sink({buffer.data(), static_cast<size_t>(size)})) return false;
    left -= size;
  }
  return true;
}

}  // namespace skerry::agent
