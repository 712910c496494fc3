#include "node/replication/copy_directory.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>

#include "lib/base/strings.h"
#include "lib/os/durable.h"
#include "lib/os/files.h"
#include "node/replication/set_aside.h"

namespace skerry::replication {
namespace {

// In the order of CopyDirectory::File.
constexpr std::array kCopyFileNames{"/data.img", "/stamps",       "/checksums", "/state.json",
                                    "/key",      "/data.img.new", "/step"};

Result<os::SocketMessage> open_copy_file(const std::string& path, int flags) {
  os::Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | flags, 0600));
  if (!file) return errno_error("open " + path, errno);
  return os::SocketMessage{.fd = std::move(file)};
}

Result<os::SocketMessage> stat_copy_file(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0)
    return errno == ENOENT || errno == ENOTDIR ? Error(Reason::kNotFound, path + " is missing")
                                               : errno_error("stat " + path, errno);
  const CopyDirectory::FileStatus status{file.st_dev, file.st_ino, static_cast<uint64_t>(file.st_size)};
  return os::SocketMessage{{reinterpret_cast<const char*>(&status), sizeof status}};
}

Result<os::SocketMessage> open_blocks_file(const std::string& directory, int64_t number) {
  const std::string blocks = replaced_blocks_directory(directory);
  TRY(os::make_dirs(blocks, 0700));
  os::SocketMessage opened = TRY(open_copy_file(blocks + "/" + std::to_string(number) + ".img", O_DSYNC));
  if (::lseek(opened.fd.get(), 0, SEEK_END) <= 0) {
    TRY(os::sync_directory(blocks));
    TRY(os::sync_directory(directory));
  }
  return opened;
}

}  // namespace

enum class CopyDirectory::Action : uint8_t {
  kOpen,
  kStat,
  kRead,
  kReplace,
  kRemove,
  kSync,
  kCreate,
  kLink,
  kOpenBlocks,
  kSetAside
};

// A request is an Action, a File and an argument.
Result<os::SocketMessage> CopyDirectory::perform(const std::string& directory, std::string_view request) {
  const Error invalid(Reason::kBadRequest, "the request for a file is invalid");
  if (request.size() < 2 || static_cast<uint8_t>(request[1]) >= kCopyFileNames.size()) return invalid;
  const std::string path = directory + kCopyFileNames[static_cast<uint8_t>(request[1])];
  const std::string_view argument = request.substr(2);
  switch (static_cast<Action>(request[0])) {
    case Action::kOpen:
      return open_copy_file(path, O_NOATIME);
    case Action::kStat:
      return stat_copy_file(path);
    case Action::kRead: {
      std::string bytes = TRY(os::read_file(path));
      return os::SocketMessage{std::move(bytes)};
    }
    case Action::kReplace:
      return os::empty_response(os::write_file_atomic(path, argument, 0600));
    case Action::kRemove:
      return os::empty_response(os::remove_file(path));
    case Action::kSync:
      return os::empty_response(os::sync_directory(directory));
    case Action::kCreate:
      TRY(os::make_dirs(directory, 0700));
      TRY(os::sync_folder_of(directory));
      return open_copy_file(path, O_TRUNC);
    case Action::kLink:
      if (::link(path.c_str(), (directory + kCopyFileNames[0]).c_str()) != 0) return errno_error("link " + path, errno);
      return os::SocketMessage();
    case Action::kOpenBlocks:
      return open_blocks_file(directory, parse_int(argument).value_or(0));
    case Action::kSetAside:
      return os::empty_response(set_copy_aside(directory, SystemClock().now()));
  }
  return invalid;
}

CopyDirectory::CopyDirectory(const std::string& path) : path_(path), run_(std::bind_front(perform, path)) {}

Result<os::SocketMessage> CopyDirectory::call(Action action, File file, std::string_view argument) const {
  return run_(std::string{static_cast<char>(action), static_cast<char>(file)}.append(argument));
}

Result<os::Fd> CopyDirectory::call_for_file(Action action, File file, std::string_view argument) const {
  return TRY(call(action, file, argument)).fd;
}

Status CopyDirectory::call_for_status(Action action, File file, std::string_view argument) const {
  TRY(call(action, file, argument));
  return {};
}

std::string CopyDirectory::path_of(File file) const { return path_ + kCopyFileNames[static_cast<size_t>(file)]; }

Result<CopyDirectory::FileStatus> CopyDirectory::stat(File file) const {
  FileStatus status;
  TRY(call(Action::kStat, file)).bytes.copy(reinterpret_cast<char*>(&status), sizeof status);
  return status;
}

Result<os::Fd> CopyDirectory::open(File file) const { return call_for_file(Action::kOpen, file); }

Result<std::string> CopyDirectory::read(File file) const { return TRY(call(Action::kRead, file)).bytes; }

Status CopyDirectory::replace(File file, std::string_view bytes) const {
  return call_for_status(Action::kReplace, file, bytes);
}

Status CopyDirectory::remove(File file) const { return call_for_status(Action::kRemove, file); }

Status CopyDirectory::sync() const { return call_for_status(Action::kSync, {}); }

Result<os::Fd> CopyDirectory::create_draft() const { return call_for_file(Action::kCreate, File::kDraft); }

Status CopyDirectory::link_draft_as_image() const { return call_for_status(Action::kLink, File::kDraft); }

Result<os::Fd> CopyDirectory::open_replaced_blocks(int number) const {
  return call_for_file(Action::kOpenBlocks, {}, std::to_string(number));
}

Status CopyDirectory::set_aside() const { return call_for_status(Action::kSetAside, {}); }

}  // namespace skerry::replication
