#include "store/raft/message.h"

#include "store/raft/member.h"
#include "store/raft/packing.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kMessageVersion = 1;
constexpr uint64_t Message::*kMessageNumbers[] = {&Message::term,   &Message::index,    &Message::log_term,
                                                  &Message::commit, &Message::rejected, &Message::round,
                                                  &Message::offset, &Message::size};
constexpr bool Message::*kMessageFlags[] = {&Message::pre_vote, &Message::disrupts, &Message::granted,
                                            &Message::quiet,    &Message::unfit,    &Message::sure_address};

bool well_formed(const Message& message) {
  uint64_t term = message.log_term;
  for (const LogEntry& entry : message.entries) {
    if (entry.term < term || (entry.type == LogEntry::Type::kMembers && !decode_members(*entry.data))) return false;
    term = entry.term;
  }
  if (term > message.term) return false;
  if (message.type == Message::Type::kChunk &&
      (message.entries.size() != 1 || message.entries[0].type != LogEntry::Type::kMembers))
    return false;
  const bool names_entry = message.type == Message::Type::kAppend || message.type == Message::Type::kChunk ||
                           message.type == Message::Type::kVote;
  return !names_entry || (message.index > 0 && message.log_term > 0);
}

}  // namespace

std::string encode_message(const Message& message) {
  size_t size = 128 + message.address.size() + message.body.size();
  for (const LogEntry& entry : message.entries) size += entry.data->size() + 16;
  std::string bytes;
  bytes.reserve(size);

  uint64_t flags = 0, bit = 1;
  for (auto flag : kMessageFlags) flags |= message.*flag ? bit : 0, bit <<= 1;
  for (uint64_t number : {kMessageVersion, static_cast<uint64_t>(message.type), flags, message.cluster, message.to})
    pack_number(bytes, number);
  for (auto number : kMessageNumbers) pack_number(bytes, message.*number);
  pack_text(bytes, message.address);
  pack_text(bytes, message.body);
  pack_number(bytes, message.entries.size());
  for (const LogEntry& entry : message.entries) {
    pack_number(bytes, entry.term);
    pack_number(bytes, static_cast<uint64_t>(entry.type));
    pack_text(bytes, *entry.data);
  }
  return bytes;
}

std::optional<Message> decode_message(std::string_view bytes) {
  Unpacker in(bytes);
  if (in.number() != kMessageVersion) return std::nullopt;
  Message message;
  message.type = static_cast<Message::Type>(in.number(UINT8_MAX));
  uint64_t flags = in.number();
  for (auto flag : kMessageFlags) message.*flag = flags & 1, flags >>= 1;
  message.cluster = in.id();
  message.to = in.id();
  for (auto number : kMessageNumbers) message.*number = in.number();
  message.address = in.text(kMaxNameBytes);
  message.body = in.text();
  for (uint64_t left = in.number(kMaxEntriesPerMessage); left > 0 && in.ok(); --left) {
    LogEntry& entry = message.entries.emplace_back();
    entry.term = in.number();
    entry.type = static_cast<LogEntry::Type>(in.number(static_cast<uint64_t>(LogEntry::Type::kMembers)));
    entry.data = make_bytes(std::string(in.text()));
  }
  if (!in.ok() || !well_formed(message)) return std::nullopt;
  return message;
}

}  // namespace skerry::raft
