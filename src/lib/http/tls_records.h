// TlsRecords: an accepted TLS 1.3 connection after its handshake. One thread owns it. Internal to http.
//
// OpenSSL keeps 14 to 24 KB for a connection, such as the peer's certificates and the state of the handshake, and makes
// a system call for each record. After the handshake only two secrets are needed, so they are taken from it and the
// rest is freed, as is done for TLS in the kernel. This class then frames the records, and handles the only messages
// that a client may still send: data, alerts and KeyUpdate.
#pragma once

#include <memory>
#include <string>

#include "lib/http/record_cipher.h"
#include "lib/http/transport.h"

namespace skerry::http {

class TlsRecords {
 public:
  using Io = Transport::Io;
  // One write() sends at most so many full records, and keeps what the socket does not take of them.
  static constexpr size_t kRecordsPerWrite = 4;
  // The writing key is then updated, because RFC 8446, section 5.5, allows AES-GCM 2^24.5 records.
  static constexpr uint64_t kRecordsPerKey = 1 << 24;

  // `fd` is a non-blocking socket that outlives the object.
  TlsRecords(int fd, uint16_t suite, const TrafficSecret& reading, const TrafficSecret& writing)
      : cipher_(suite, reading, writing), fd_(fd) {}
  bool usable() const { return cipher_.usable(); }

  // As those of Transport.
  Io read(char* buffer, size_t capacity, size_t& n);
  Io write(const iovec* parts, int count, size_t& n);
  bool has_buffered() const;
  void send_close_notify();

 private:
  enum class Alert : uint8_t {
    kCloseNotify = 0,
    kUnexpectedMessage = 10,
    kBadRecordMac = 20,
    kRecordOverflow = 22,
    kIllegalParameter = 47,
    kDecodeError = 50,
    kInternalError = 80,
    kUserCanceled = 90,
  };
  // The caller's buffer during one read().
  struct Reading {
    char* buffer;
    size_t capacity, size = 0;
    int records_without_data = 0;
  };
  // Only a connection with something under way has these.
  struct Buffers {
    std::string input;      // records, or the beginning of one
    std::string decrypted;  // what did not fit into the caller's buffer
    size_t delivered = 0;   // of that
    std::string message;    // the beginning of a KeyUpdate
    std::string unsent;     // encrypted
  };

  bool receive(Reading& reading);  // returns whether there may be more without waiting
  size_t open_records(char* bytes, size_t size, Reading& reading);
  void open_record(char* record, size_t size, Reading& reading);
  void on_alert(std::string_view alert);
  void on_handshake_bytes(std::string_view bytes);
  void fail(Alert alert);

  size_t seal_message(RecordCipher::Type type, std::string_view message, char* out);  // 0: failed
  void send_alert(Alert alert);
  Io send(std::string_view bytes);
  Io send_unsent();

  Buffers& buffers();
  void release_buffers();

  RecordCipher cipher_;
  const int fd_;
  std::unique_ptr<Buffers> buffers_;
  size_t unreported_ = 0;     // bytes of the caller's that `unsent` stands for; 0 only if that is empty
  Io input_end_ = Io::kDone;  // kEnd or kFailed once no more is read
  uint16_t allowed_replies_ = 0;
  bool input_end_reported_ = false;
  bool output_ended_ = false;
  bool owes_key_update_ = false;
};

}  // namespace skerry::http
