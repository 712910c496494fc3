#include "lib/http/tls_records.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace skerry::http {
namespace {

using RecordType = RecordCipher::Type;
constexpr size_t kRecordHeader = RecordCipher::kHeaderBytes;
constexpr size_t kMaxReceiveBytes = 64 << 10;
// In one read(). Such records cost time and bring no request nearer.
constexpr int kMaxRecordsWithoutData = 32;
// Once a key has reached its limit, Java answers each record under that key with a KeyUpdate. So each record that is
// sent allows the client one more record without data, up to this number.
constexpr uint16_t kMaxAllowedReplies = 4096;
// The type and length of the message. One byte follows, which says whether the receiver has to update its key too.
constexpr std::string_view kKeyUpdateHeader("\x18\0\0\1", 4);
constexpr std::string_view kOwnKeyUpdate("\x18\0\0\1\0", 5);

// Including its header, which `bytes` begins with.
size_t record_size(const char* bytes) {
  return kRecordHeader + (size_t{static_cast<unsigned char>(bytes[3])} << 8 | static_cast<unsigned char>(bytes[4]));
}

// Copies from a list of parts, front to back.
class PartsReader {
 public:
  PartsReader(const iovec* parts, int count) : next_(parts), end_(parts + count) {}

  size_t take(char* to, size_t room) {
    size_t size = 0;
    while (size < room && next_ != end_) {
      const size_t n = std::min(room - size, next_->iov_len - offset_);
      if (n > 0) std::memcpy(to + size, static_cast<const char*>(next_->iov_base) + offset_, n);
      size += n;
      offset_ += n;
      if (offset_ < next_->iov_len) break;
      next_++;
      offset_ = 0;
    }
    return size;
  }

 private:
  const iovec *next_, *end_;
  size_t offset_ = 0;
};

}  // namespace

TlsRecords::Buffers& TlsRecords::buffers() {
  if (!buffers_) buffers_ = std::make_unique<Buffers>();
  return *buffers_;
}

void TlsRecords::release_buffers() {
  if (!buffers_) return;
  const Buffers& b = *buffers_;
  if (b.input.empty() && b.decrypted.empty() && b.message.empty() && b.unsent.empty()) buffers_.reset();
}

// ---- reading --------------------------------------------------------------------------------------------

bool TlsRecords::has_buffered() const {
  if (buffers_ && !buffers_->decrypted.empty()) return true;
  if (input_end_ != Io::kDone) return !input_end_reported_;
  return buffers_ && buffers_->input.size() >= kRecordHeader &&
         buffers_->input.size() >= record_size(buffers_->input.data());
}

TlsRecords::Io TlsRecords::read(char* buffer, size_t capacity, size_t& n) {
  Reading reading{buffer, capacity};
  if (buffers_ && !buffers_->decrypted.empty()) {
    Buffers& b = *buffers_;
    reading.size = b.decrypted.copy(buffer, capacity, b.delivered);
    b.delivered += reading.size;
    if (b.delivered == b.decrypted.size()) std::string().swap(b.decrypted);
  }
  while (reading.size == 0 && input_end_ == Io::kDone && receive(reading)) continue;
  release_buffers();
  n = reading.size;
  if (n > 0) return Io::kDone;
  input_end_reported_ = input_end_ != Io::kDone;
  return input_end_reported_ ? input_end_ : Io::kWantRead;
}

bool TlsRecords::receive(Reading& reading) {
  char bytes[kMaxReceiveBytes];
  size_t size = buffers_ ? buffers_->input.copy(bytes, sizeof bytes) : 0;
  bool more = true;
  if (!has_buffered()) {
    const size_t room = std::clamp(reading.capacity, RecordCipher::kMaxRecordBytes, sizeof bytes) - size;
    const ssize_t got = ::recv(fd_, bytes + size, room, 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return errno == EINTR;
    if (got <= 0) {
      // The protocols above have their own framing, so an end without close_notify is no error.
      input_end_ = got == 0 ? Io::kEnd : Io::kFailed;
      return false;
    }
    size += static_cast<size_t>(got);
    more = static_cast<size_t>(got) == room;
  }
  const size_t used = open_records(bytes, size, reading);
  if (buffers_ || used < size) std::string(bytes + used, size - used).swap(buffers().input);
  return more;
}

size_t TlsRecords::open_records(char* bytes, size_t size, Reading& reading) {
  size_t used = 0;
  while (input_end_ == Io::kDone && size - used >= kRecordHeader) {
    char* const record = bytes + used;
    const size_t whole = record_size(record);
    if (static_cast<RecordType>(record[0]) != RecordType::kData) fail(Alert::kUnexpectedMessage);
    else if (whole > RecordCipher::kMaxRecordBytes) fail(Alert::kRecordOverflow);
    else if (whole > size - used || (reading.size > 0 && whole > reading.capacity - reading.size)) return used;
    else open_record(record, whole, reading);
    used += whole;
  }
  return input_end_ == Io::kDone ? used : size;
}

void TlsRecords::open_record(char* record, size_t size, Reading& reading) {
  const bool fits = size <= reading.capacity - reading.size;
  char* const place = fits ? reading.buffer + reading.size : record + kRecordHeader;
  const auto content = cipher_.open({record, size}, place);
  if (!content) return fail(Alert::kBadRecordMac);
  if (size > RecordCipher::kMaxContentBytes + RecordCipher::kOverheadBytes) return fail(Alert::kRecordOverflow);
  const std::string_view bytes(place, content->size);
  if (content->type != RecordType::kData || bytes.empty()) {
    if (allowed_replies_ > 0) allowed_replies_--;
    else if (++reading.records_without_data > kMaxRecordsWithoutData) return fail(Alert::kUnexpectedMessage);
  }
  if (content->type == RecordType::kHandshake) return on_handshake_bytes(bytes);
  if (buffers_ && !buffers_->message.empty()) return fail(Alert::kUnexpectedMessage);
  if (content->type == RecordType::kAlert) return on_alert(bytes);
  if (content->type != RecordType::kData) return fail(Alert::kUnexpectedMessage);
  if (fits) {
    reading.size += bytes.size();
    return;
  }
  reading.size = bytes.copy(reading.buffer, reading.capacity);  // nothing was in the buffer
  buffers().decrypted = bytes.substr(reading.size);
  buffers_->delivered = 0;
}

void TlsRecords::on_alert(std::string_view alert) {
  if (alert.size() != 2) return fail(alert.empty() ? Alert::kUnexpectedMessage : Alert::kDecodeError);
  const auto description = static_cast<Alert>(alert[1]);
  if (description == Alert::kUserCanceled) return;  // close_notify follows
  input_end_ = description == Alert::kCloseNotify ? Io::kEnd : Io::kFailed;
  if (input_end_ == Io::kFailed) output_ended_ = true;
}

// A KeyUpdate may span records, but has to end with one.
void TlsRecords::on_handshake_bytes(std::string_view bytes) {
  std::string& message = buffers().message;
  if (bytes.empty() || message.size() + bytes.size() > kOwnKeyUpdate.size()) return fail(Alert::kUnexpectedMessage);
  message += bytes;
  if (!kKeyUpdateHeader.starts_with(std::string_view(message).substr(0, kKeyUpdateHeader.size())))
    return fail(Alert::kUnexpectedMessage);
  if (message.size() < kOwnKeyUpdate.size()) return;
  const char requested = message.back();
  message.clear();
  if (requested != 0 && requested != 1) return fail(Alert::kIllegalParameter);
  if (!cipher_.update_reading_key()) return fail(Alert::kInternalError);
  if (requested == 1) owes_key_update_ = true;
}

void TlsRecords::fail(Alert alert) {
  input_end_ = Io::kFailed;
  send_alert(alert);
}

// ---- writing --------------------------------------------------------------------------------------------

TlsRecords::Io TlsRecords::write(const iovec* parts, int count, size_t& n) {
  n = 0;
  if (output_ended_) return Io::kFailed;
  Io io = Io::kDone;
  if (unreported_ > 0) {
    size_t offered = 0;
    for (int i = 0; i < count; i++) offered += parts[i].iov_len;
    io = offered < unreported_ ? Io::kFailed : send_unsent();
  } else {
    constexpr size_t kFullRecord = RecordCipher::kMaxContentBytes + RecordCipher::kOverheadBytes;
    char records[kOwnKeyUpdate.size() + RecordCipher::kOverheadBytes + kRecordsPerWrite * kFullRecord];
    size_t size = 0;
    bool sealed = true;
    if (std::exchange(owes_key_update_, false) || cipher_.records_sealed() >= kRecordsPerKey) {
      size = seal_message(RecordType::kHandshake, kOwnKeyUpdate, records);
      sealed = size > 0 && cipher_.update_writing_key();
    }
    PartsReader reader(parts, count);
    for (size_t i = 0; sealed && i < kRecordsPerWrite; i++) {
      const size_t content = reader.take(records + size + kRecordHeader, RecordCipher::kMaxContentBytes);
      if (content == 0) break;
      sealed = cipher_.seal(RecordType::kData, records + size, content);
      size += content + RecordCipher::kOverheadBytes;
      unreported_ += content;
      if (allowed_replies_ < kMaxAllowedReplies) allowed_replies_++;
    }
    io = sealed && unreported_ > 0 ? send({records, size}) : Io::kFailed;
  }
  output_ended_ = io == Io::kFailed;
  if (output_ended_) return io;
  // Callers end a connection that makes no progress, and a slow link may take minutes for all of these records.
  const size_t unsent = io == Io::kDone ? 0 : std::min(unreported_, buffers_->unsent.size());
  n = std::exchange(unreported_, unsent) - unsent;
  return n > 0 ? Io::kDone : Io::kWantWrite;
}

size_t TlsRecords::seal_message(RecordType type, std::string_view message, char* out) {
  message.copy(out + kRecordHeader, message.size());
  return cipher_.seal(type, out, message.size()) ? message.size() + RecordCipher::kOverheadBytes : 0;
}

void TlsRecords::send_close_notify() { send_alert(Alert::kCloseNotify); }

// It is the last record, and is left out if the socket is full.
void TlsRecords::send_alert(Alert alert) {
  if (std::exchange(output_ended_, true) || (unreported_ > 0 && send_unsent() != Io::kDone)) return;
  constexpr char kWarning = 1, kFatal = 2;
  const char message[] = {alert == Alert::kCloseNotify ? kWarning : kFatal, static_cast<char>(alert)};
  char record[sizeof message + RecordCipher::kOverheadBytes];
  if (const size_t size = seal_message(RecordType::kAlert, {message, sizeof message}, record)) send({record, size});
}

// Keeps what the socket does not take.
TlsRecords::Io TlsRecords::send(std::string_view bytes) {
  ssize_t sent = 0;
  do {
    sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  } while (sent < 0 && errno == EINTR);
  if (sent < 0 && errno != EAGAIN) return Io::kFailed;
  bytes.remove_prefix(static_cast<size_t>(std::max<ssize_t>(sent, 0)));
  if (bytes.empty()) return Io::kDone;
  buffers().unsent = bytes;
  return Io::kWantWrite;
}

TlsRecords::Io TlsRecords::send_unsent() {
  std::string unsent;
  unsent.swap(buffers().unsent);
  const Io io = send(unsent);
  release_buffers();
  return io;
}

}  // namespace skerry::http
