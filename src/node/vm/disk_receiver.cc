#include "node/vm/disk_receiver.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

#include "lib/base/checksum.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "node/vm/disk_files.h"
#include "node/vm/disk_format.h"
#include "node/vm/disk_transfer.h"

namespace skerry::vm {
namespace {

constexpr const char* kImportedName = "disk.img";
// Syncing this often keeps the page cache small and the sender's progress true.
constexpr uint64_t kImportSyncBytes = 32 << 20;

// The directory in which this process has a draft, or -1.
volatile std::sig_atomic_t import_draft_directory = -1;

void abandon_import(int signal) {
  if (import_draft_directory >= 0) ::unlinkat(import_draft_directory, kImportDraftName, 0);
  ::_exit(128 + signal);
}

Status send_import_line(int fd, std::string_view line) { return os::write_all(fd, std::string(line) + "\n"); }

class DiskReceiver {
 public:
  DiskReceiver(int input, int output, const std::string& path) : input_(input), output_(output), path_(path) {}
  ~DiskReceiver() {
    if (!draft_) return;
    ::unlinkat(directory_.get(), kImportDraftName, 0);
    import_draft_directory = -1;
  }
  DiskReceiver(const DiskReceiver&) = delete;
  DiskReceiver& operator=(const DiskReceiver&) = delete;

  Status run() {
    TRY(send_import_line(output_, transfer::kGreeting));
    const transfer::Record request = TRY(read_record());
    if (request.value > transfer::kReplace || request.position > INT64_MAX)
      return Error(Reason::kInvalid, "the request is not one of skerry vm import");
    TRY(lock_directory());
    if (request.value != transfer::kReplace) TRY(check_for_no_disk());
    TRY(create_draft(request.position));
    TRY(send_import_line(output_, transfer::kReady));
    TRY(write_extents(request.position));
    (void)TRY(identify_disk(draft_.get()));
    return publish();
  }

 private:
  Result<std::string_view> read_bytes(size_t size) {
    for (size_t have = 0; have < size;) {
      const ssize_t got = TEMP_FAILURE_RETRY(::read(input_, buffer_.data() + have, size - have));
      if (got < 0 && errno == EAGAIN) return Error(Reason::kTimeout, "the sender has stopped sending");
      if (got < 0) return errno_error("receive the disk", errno);
      if (got == 0) return Error(Reason::kInvalid, "the connection ended before the disk was complete");
      have += got;
    }
    const std::string_view bytes(buffer_.data(), size);
    checksum_ = crc_of(bytes, checksum_);
    return bytes;
  }

  Result<transfer::Record> read_record() {
    const std::string_view bytes = TRY(read_bytes(transfer::Record::kSize));
    return transfer::Record::decode(bytes);
  }

  // Some network file systems cannot lock a directory, so only a lock that another process holds is an error.
  Status lock_directory() {
    directory_.reset(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory_) return errno_error("open " + path_, errno);
    if (::flock(directory_.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
      return Error(Reason::kConflict, "another process is using the volume");
    return {};
  }

  Status check_for_no_disk() const {
    const std::vector<std::string> names = TRY(os::list_directory(path_));
    for (const std::string& name : names)
      for (const std::string_view suffix : {".img", ".raw", ".qcow2", ".iso"})
        if (to_lower(name).ends_with(suffix) && !name.starts_with('.'))
          return Error(Reason::kAlreadyExists,
                       "the claim already has a disk, " + name + ". Pass --replace to replace it");
    return {};
  }

  Status create_draft(uint64_t size) {
    ::unlinkat(directory_.get(), kImportDraftName, 0);
    import_draft_directory = directory_.get();
    draft_.reset(::openat(directory_.get(), kImportDraftName, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!draft_) {
      import_draft_directory = -1;
      return write_error(errno);
    }
    // The machine may run as any user. File systems without modes refuse this, and need none.
    (void)::fchmod(draft_.get(), 0666);
    return ::ftruncate(draft_.get(), static_cast<off_t>(size)) == 0 ? Status() : write_error(errno);
  }

  Status write_extents(uint64_t size) {
    for (uint64_t end = 0;;) {
      const uint32_t expected = checksum_;
      const auto [offset, length] = TRY(read_record());
      if (offset == transfer::kEnd)
        return length == expected ? Status() : Error(Reason::kInvalid, "the disk arrived with a wrong checksum");
      if (offset < end || offset > size || length > size - offset || length > transfer::kLargestExtent)
        return Error(Reason::kInvalid, "an extent is out of order, too long or outside the disk");
      const std::string_view bytes = TRY(read_bytes(length));
      TRY(write_extent(offset, bytes));
      end = offset + length;
    }
  }

  Status write_extent(uint64_t offset, std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t put =
          TEMP_FAILURE_RETRY(::pwrite(draft_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset)));
      if (put < 0) return write_error(errno);
      bytes.remove_prefix(put);
      offset += put;
      written_ += put;
    }
    if (written_ - synced_ < kImportSyncBytes) return {};
    if (::fdatasync(draft_.get()) != 0) return write_error(errno);
    (void)::posix_fadvise(draft_.get(), 0, 0, POSIX_FADV_DONTNEED);
    synced_ = written_;
    return {};
  }

  Status publish() {
    if (::fsync(draft_.get()) != 0 ||
        ::renameat(directory_.get(), kImportDraftName, directory_.get(), kImportedName) != 0)
      return write_error(errno);
    return os::sync_directory(path_);
  }

  Error write_error(int number) const {
    if (number == EFBIG) return {Reason::kInvalid, "the volume's file system does not allow a file of this size"};
    if (number != ENOSPC && number != EDQUOT) return errno_error("write to the volume", number);
    const bool has_old = ::faccessat(directory_.get(), kImportedName, F_OK, 0) == 0;
    return {Reason::kRequestEntityTooLarge,
            "the volume is full after " + std::to_string(written_ >> 20) + " MiB. Use a larger claim" +
                (has_old ? ": the old disk is kept until the new one is complete, so both must fit" : "")};
  }

  const int input_, output_;
  const std::string& path_;
  os::Fd directory_, draft_;
  std::string buffer_ = std::string(transfer::kLargestExtent, '\0');
  uint32_t checksum_ = 0;
  uint64_t written_ = 0, synced_ = 0;
};

// The connection inherits the listener's timeout.
Result<os::Fd> accept_disk_sender() {
  const os::Fd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(transfer::kPort);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const timeval limit{transfer::kIdleLimit.count(), 0};
  if (!listener || ::setsockopt(listener.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) != 0 ||
      ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener.get(), 1) != 0)
    return errno_error("listen for skerry vm import", errno);
  os::Fd connection(static_cast<int>(TEMP_FAILURE_RETRY(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC))));
  if (!connection && errno == EAGAIN) return Error(Reason::kTimeout, "skerry vm import has not connected");
  if (!connection) return errno_error("accept a connection", errno);
  return connection;
}

Status serve_disk_sender(const std::string& directory) {
  const Result<os::Fd> connection = accept_disk_sender();
  if (!connection) return connection.error();
  Status received = receive_disk_from(connection->get(), connection->get(), directory);
  if (!received && received.error().is(Reason::kTimeout)) return received;
  // Closing with unread data would reset the connection, and the sender could miss the last line.
  std::string unread(transfer::kLargestExtent, '\0');
  while (::read(connection->get(), unread.data(), unread.size()) > 0) continue;
  return received;
}

}  // namespace

Status receive_disk_from(int input, int output, const std::string& directory) {
  Status received = DiskReceiver(input, output, directory).run();
  std::string line =
      received ? std::string(transfer::kStored) : std::string(transfer::kFailed) + received.error().message;
  std::ranges::replace(line, '\n', ' ');
  (void)send_import_line(output, line);  // A sender that is gone changes nothing about the result.
  return received;
}

int receive_disk(const std::string& directory) {
  std::signal(SIGPIPE, SIG_IGN);
  // Process 1 gets only the signals that it handles.
  sigset_t stopping;
  sigemptyset(&stopping);
  for (const int number : {SIGTERM, SIGINT}) {
    std::signal(number, abandon_import);
    sigaddset(&stopping, number);
  }
  sigprocmask(SIG_UNBLOCK, &stopping, nullptr);
  const Status served = serve_disk_sender(directory);
  (void)send_import_line(STDERR_FILENO,
                         served ? "The disk is imported." : "The import failed: " + served.error().message);
  return served ? 0 : 1;
}

}  // namespace skerry::vm
