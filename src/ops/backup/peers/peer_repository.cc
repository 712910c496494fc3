#include "ops/backup/peers/peer_repository.h"

#include <algorithm>

#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "ops/backup/peers/peer_directory.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {

Result<std::string> PeerRepository::call(const std::string& query, std::string body) {
  const Result<std::string> answer = cluster_.post_bytes(
      "/api/v1/nodes/" + url_encode(node_) + "/proxy" + kPeerDirectoryPath + "?" + query, std::move(body));
  if (!answer && answer.error().is(Reason::kNotFound))
    return Error(Reason::kServiceUnavailable,
                 "the backup peer " + node_ + " must be a node of this cluster that has the setting backup-dir");
  if (!answer)
    return Error(Reason::kServiceUnavailable, "cannot reach the backup peer " + node_ + ": " + answer.error().message);
  if (answer->starts_with(kPeerSuccess)) return answer->substr(kPeerSuccess.size());
  const Json status = json::parse_json(*answer).value_or(Json());
  const Reason reason = reason_from_name(json::str(status, "reason"));
  Error error(reason == Reason::kNotFound || reason == Reason::kInvalid ? reason : Reason::kServiceUnavailable,
              "node " + node_ + ": " + printable(json::str(status, "message", "its response is invalid")));
  if (json::integer(status, "code") == kRepositoryFull) error.code = kRepositoryFull;
  return error;
}

Result<std::vector<Repository::Entry>> PeerRepository::list(const std::string& prefix) {
  const Json sizes = json::parse_json(TRY(call("op=list&name=" + url_encode(prefix)))).value_or(Json());
  if (!sizes.is_object()) return Error(Reason::kServiceUnavailable, "node " + node_ + " has sent an invalid list");
  std::vector<Entry> entries;
  for (const auto& item : sizes.items())
    if (item.key().starts_with(prefix) && item.key() == printable(item.key()) && item.value().is_number_integer())
      entries.push_back({item.key(), item.value().get<uint64_t>()});
  return entries;
}

Result<std::string> PeerRepository::get_range(const std::string& name, uint64_t offset, uint64_t bytes) {
  for (std::string range;;) {
    const uint64_t wanted = std::min<uint64_t>(bytes - range.size(), kLargestPeerPart);
    const std::string part =
        TRY(call("op=read&name=" + url_encode(name) + "&offset=" + std::to_string(offset + range.size()) +
                 "&bytes=" + std::to_string(wanted)));
    range.append(part, 0, static_cast<size_t>(wanted));
    if (part.size() < wanted || range.size() == bytes) return range;
  }
}

Status PeerRepository::upload(const std::string& draft, const std::string& name, archive::Source bytes) {
  archive::Portions parts(std::move(bytes));
  bool is_last = false;
  for (uint64_t offset = 0; !is_last; offset += kLargestPeerPart) {
    std::string part = TRY(parts.take(kLargestPeerPart));
    is_last = part.size() < kLargestPeerPart;
    (void)TRY(call("op=write&draft=" + draft + "&offset=" + std::to_string(offset), std::move(part)));
  }
  (void)TRY(call("op=publish&draft=" + draft + "&name=" + url_encode(name)));
  return {};
}

Status PeerRepository::write(const std::string& name, archive::Source bytes, int64_t /*expected_size*/) {
  const std::string draft = SystemRandom().uuid();
  Status written = upload(draft, name, std::move(bytes));
  if (!written) (void)call("op=discard&draft=" + draft);
  return written;
}

Status PeerRepository::remove(const std::string& name) {
  (void)TRY(call("op=remove&name=" + url_encode(name)));
  return {};
}

void PeerRepository::stop() {
  stopped_ = true;
  cluster_.abort_requests();
}

}  // namespace skerry::backup
