#include "lib/archive/tar_reader.h"

#include <archive.h>
#include <archive_entry.h>

#include <new>
#include <string>
#include <utility>

namespace skerry::archive {

// Connects a libarchive handle to a Source, and keeps the source's error, which libarchive cannot carry.
class LibarchiveReader {
 public:
  explicit LibarchiveReader(const char* description) : description_(description) {
    if (handle_ == nullptr) throw std::bad_alloc();
  }
  ~LibarchiveReader() { archive_read_free(handle_); }
  LibarchiveReader(const LibarchiveReader&) = delete;
  LibarchiveReader& operator=(const LibarchiveReader&) = delete;

  // The formats must have been enabled.
  Status open(Source source, TarOptions::Compression compression) {
    source_ = std::move(source);
    if (compression != TarOptions::kNone) archive_read_support_filter_gzip(handle_);
    if (compression == TarOptions::kGzipOrZstd) archive_read_support_filter_zstd(handle_);
    if (archive_read_open(handle_, this, nullptr, read, nullptr) != ARCHIVE_OK) return error();
    // The source counts as a filter.
    if (compression == TarOptions::kGzipOnce && archive_filter_count(handle_) > 2)
      return Error(Reason::kInvalid, "the archive is compressed more than once");
    return {};
  }

  ::archive* handle() const { return handle_; }
  Status source_status() const { return source_status_; }

  Error error() const {
    if (!source_status_) return source_status_.error();
    const char* cause = archive_error_string(handle_);
    return {Reason::kInvalid,
            description_ + " is damaged: " + (cause != nullptr ? cause : "it is cut short or malformed")};
  }

 private:
  static la_ssize_t read(::archive* /*handle*/, void* context, const void** bytes) {
    auto& self = *static_cast<LibarchiveReader*>(context);
    const Result<std::string_view> piece = self.source_();
    if (!piece) {
      self.source_status_ = piece.error();
      return -1;
    }
    *bytes = piece->data();
    return static_cast<la_ssize_t>(piece->size());
  }

  const std::string description_;
  ::archive* const handle_ = archive_read_new();
  Source source_;
  Status source_status_;
};

namespace {

TarEntry::Type type_of(archive_entry* header) {
  if (archive_entry_hardlink(header) != nullptr) return TarEntry::kHardLink;
  switch (archive_entry_filetype(header)) {
    case AE_IFREG:
      return TarEntry::kFile;
    case AE_IFLNK:
      return TarEntry::kSymlink;
    case AE_IFCHR:
      return TarEntry::kCharDevice;
    case AE_IFBLK:
      return TarEntry::kBlockDevice;
    case AE_IFDIR:
      return TarEntry::kDirectory;
    case AE_IFIFO:
      return TarEntry::kFifo;
    default:
      return TarEntry::kOther;
  }
}

TarEntry entry_of(archive_entry* header) {
  const TarEntry::Type type = type_of(header);
  const char* link = type == TarEntry::kHardLink ? archive_entry_hardlink(header) : archive_entry_symlink(header);
  TarEntry entry{.name = archive_entry_pathname(header),
                 .link = link != nullptr ? link : "",
                 .type = type,
                 .mode = archive_entry_perm(header) & 07777,
                 .uid = archive_entry_uid(header),
                 .gid = archive_entry_gid(header),
                 .size = archive_entry_size(header),
                 .time_s = archive_entry_mtime(header),
                 .time_ns = archive_entry_mtime_nsec(header),
                 .device = archive_entry_rdev(header),
                 .sparse = archive_entry_sparse_count(header) > 0};
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  archive_entry_xattr_reset(header);
  while (archive_entry_xattr_next(header, &name, &value, &size) == ARCHIVE_OK)
    entry.xattrs.emplace_back(name, size > 0 ? std::string(static_cast<const char*>(value), size) : "");
  return entry;
}

// libarchive also warns about every pax name that is not ASCII, because the locale is C. It then keeps the bytes, as
// we want. Only the text distinguishes the two warnings.
bool is_pax_warning(const Error& warning) {
  return warning.message.find("pax extended attribute") != std::string::npos;
}

}  // namespace

TarReader::TarReader(Source source, const TarOptions& options)
    : source_(std::move(source)), options_(options), reader_(std::make_unique<LibarchiveReader>(options.description)) {}

TarReader::~TarReader() = default;

Status TarReader::open() {
  opened_ = true;
  archive_read_support_format_tar(reader_->handle());
  if (options_.strictness == TarOptions::kLenient) archive_read_support_format_empty(reader_->handle());
  const auto limited = [this]() -> Result<std::string_view> {
    if (in_header_) TRY(check_header_size());  // A sparse map can be endless.
    return source_();
  };
  return reader_->open(limited, options_.compression);
}

uint64_t TarReader::position() const { return static_cast<uint64_t>(archive_filter_bytes(reader_->handle(), 0)); }

Status TarReader::check_header_size() const {
  if (position() - header_start_ <= options_.max_header_bytes) return {};
  return Error(Reason::kInvalid, "a tar header is larger than " + std::to_string(options_.max_header_bytes) + " bytes");
}

Status TarReader::check_end() const {
  TRY(reader_->source_status());
  // libarchive also reports the end where the input stops between two entries, so that any number may be missing.
  if (options_.strictness != TarOptions::kLenient && position() == header_start_)
    return Error(Reason::kInvalid, "the archive is cut short: its end is missing");
  if (options_.drain_source) (void)TRY(drain(source_));
  return {};
}

Result<bool> TarReader::next(TarEntry& entry) {
  if (!opened_) TRY(open());
  else if (archive_read_data_skip(reader_->handle()) != ARCHIVE_OK) return reader_->error();

  header_start_ = position();
  in_header_ = true;
  archive_entry* header = nullptr;
  int code = archive_read_next_header(reader_->handle(), &header);
  while (code == ARCHIVE_RETRY && options_.strictness == TarOptions::kLenient)
    code = archive_read_next_header(reader_->handle(), &header);
  in_header_ = false;

  if (code == ARCHIVE_EOF) {
    TRY(check_end());
    return false;
  }
  if (code != ARCHIVE_OK && code != ARCHIVE_WARN) return reader_->error();
  TRY(check_header_size());
  if (code == ARCHIVE_WARN && options_.strictness == TarOptions::kStrict && is_pax_warning(reader_->error()))
    return Error(Reason::kInvalid, "the tar archive has a malformed pax header");
  if (archive_entry_pathname(header) == nullptr) return Error(Reason::kInvalid, "a tar entry has no name");
  entry = entry_of(header);
  return true;
}

Result<std::string_view> TarReader::data(int64_t& offset) {
  for (;;) {
    const void* bytes = nullptr;
    size_t size = 0;
    la_int64_t start = 0;
    const int code = archive_read_data_block(reader_->handle(), &bytes, &size, &start);
    if (code == ARCHIVE_EOF) return std::string_view();
    if (code != ARCHIVE_OK) return reader_->error();
    offset = start;
    if (size > 0) return std::string_view(static_cast<const char*>(bytes), size);
  }
}

Result<Source> uncompressed_tar(Source source, const char* description) {
  // The raw format presents the whole input as the data of one entry.
  const auto reader = std::make_shared<LibarchiveReader>(description);
  archive_read_support_format_raw(reader->handle());
  archive_read_support_format_empty(reader->handle());
  TRY(reader->open(std::move(source), TarOptions::kGzipOrZstd));
  archive_entry* header = nullptr;
  const int code = archive_read_next_header(reader->handle(), &header);
  TRY(reader->source_status());
  if (code == ARCHIVE_EOF) return text_source("");
  if (code != ARCHIVE_OK) return reader->error();
  return Source([reader, buffer = std::string(128 << 10, '\0'), ended = false]() mutable -> Result<std::string_view> {
    const la_ssize_t size = ended ? 0 : archive_read_data(reader->handle(), buffer.data(), buffer.size());
    if (size < 0) return reader->error();
    ended = size == 0;
    return std::string_view(buffer.data(), static_cast<size_t>(size));
  });
}

}  // namespace skerry::archive
