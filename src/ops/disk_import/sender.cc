#include "ops/disk_import/sender.h"

#include "lib/base/checksum.h"
#include "node/vm/disk_transfer.h"

namespace skerry::disk_import {
namespace {

namespace transfer = vm::transfer;

constexpr seconds kKeepAliveInterval{5};
constexpr size_t kLongestReply = 4096;

Error unexpected_reply() {
  return {Reason::kInvalid, "the import pod's reply is not understood. Use the node's version of skerry"};
}

}  // namespace

Status DiskSender::await_greeting() { return expect(transfer::kGreeting); }

Status DiskSender::send(const DiskSource& source, bool replace, Progress& progress) {
  const transfer::Record request{source.size(), replace ? transfer::kReplace : 0};
  TRY(write(request.encode()));
  TRY(expect(transfer::kReady));
  progress.begin("Importing", source.size());
  return source.read_extents([&](uint64_t offset, std::string_view bytes) -> Status {
    TRY(progress.advance(offset));
    if (bytes.empty() && clock_.mono() - last_write_ < kKeepAliveInterval) return {};
    const transfer::Record extent{offset, static_cast<uint32_t>(bytes.size())};
    TRY(write(extent.encode().append(bytes)));
    return TRY(next_line(milliseconds(0))) ? unexpected_reply() : Status();
  });
}

Status DiskSender::commit() {
  const transfer::Record end{transfer::kEnd, checksum_};
  TRY(write(end.encode()));
  return expect(transfer::kStored);
}

Status DiskSender::write(std::string_view bytes) {
  checksum_ = crc_of(bytes, checksum_);
  bytes_sent_ += bytes.size();
  last_write_ = clock_.mono();
  // If the connection has ended, reading from it gives the reason.
  return connection_.write(bytes) ? Status() : expect(transfer::kFailed);
}

Status DiskSender::expect(std::string_view line) {
  for (const MonoTime end = clock_.mono() + transfer::kIdleLimit; clock_.mono() < end;)
    if (const auto reply = TRY(next_line(milliseconds(200)))) return *reply == line ? Status() : unexpected_reply();
  return Error(Reason::kTimeout, "the import pod does not reply");
}

Result<std::optional<std::string>> DiskSender::next_line(milliseconds timeout) {
  if (received_.find('\n') == std::string::npos) received_ += TRY(connection_.read(timeout));
  const size_t end = received_.find('\n');
  if (end == std::string::npos && received_.size() > kLongestReply) return unexpected_reply();
  if (end == std::string::npos) return std::optional<std::string>();
  std::string line = received_.substr(0, end);
  received_.erase(0, end + 1);
  if (line.starts_with(transfer::kFailed)) return Error(Reason::kInvalid, line.substr(transfer::kFailed.size()));
  return std::optional(std::move(line));
}

}  // namespace skerry::disk_import
