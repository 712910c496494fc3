#include "ops/backup/peers/peer_directory.h"

#include "kube/api/request.h"
#include "lib/base/disk_info.h"
#include "lib/base/strings.h"
#include "store/snapshots/directory.h"

namespace skerry::backup {
namespace {

// The peer's own pods are evicted at 5%. Marks and lists of packs still fit where data does not, so pruning works.
Status check_peer_space(const std::string& root, uint64_t bytes) {
  constexpr uint64_t kSmallObject = 16 << 10, kReservePercent = 10, kReserveForSmallPercent = 7;
  const uint64_t percent = bytes <= kSmallObject ? kReserveForSmallPercent : kReservePercent;
  const Result<DiskInfo> disk = disk_info(root);
  if (!disk || disk->total == 0 || disk->available >= disk->total / 100 * percent + bytes) return {};
  Error full(Reason::kServiceUnavailable, "no space left in " + root + ", which keeps 10% of its disk free");
  full.code = kRepositoryFull;
  return full;
}

Result<std::string> run_peer_operation(const std::string& root, const http::Query& query, std::string_view body) {
  DirectoryRepository directory(root, {});
  const std::string op = query.get("op"), name = query.get("name"), draft = query.get("draft");
  const int64_t offset = parse_int(query.get("offset", "0")).value_or(-1);
  const auto bytes = static_cast<uint64_t>(parse_int(query.get("bytes", "0")).value_or(-1));
  if (offset < 0 || bytes > kLargestPeerPart || name.find('\0') != std::string::npos)
    return Error(Reason::kBadRequest, "the request has an invalid name or range");
  if (op == "read") return directory.get_range(name, static_cast<uint64_t>(offset), bytes);
  if (op == "list") {
    const std::vector<Repository::Entry> entries = TRY(directory.list(name));
    Json sizes = Json::object();
    for (const Repository::Entry& entry : entries) sizes[entry.name] = entry.bytes;
    return json::dump(sizes);
  }
  if (op == "remove") {
    TRY(directory.remove(name));
  } else if (op == "write" && is_dns_label(draft)) {
    TRY(check_peer_space(root, body.size()));
    TRY(directory.write_draft(draft, static_cast<uint64_t>(offset), archive::text_source(std::string(body))));
  } else if (op == "publish" && is_dns_label(draft)) {
    TRY(directory.publish_draft(draft, name));
  } else if (op == "discard" && is_dns_label(draft)) {
    TRY(directory.discard_draft(draft));
  } else {
    return Error(Reason::kBadRequest, "the request has an invalid operation or draft");
  }
  return std::string();
}

}  // namespace

std::string PeerDirectory::serve(const http::Query& query, std::string_view body) {
  constexpr int kMostRunning = 3;  // A disk that hangs must not take all four threads of the kubelet API.
  const Result<std::string> result = ++running_ <= kMostRunning
                                         ? run_peer_operation(root_, query, body)
                                         : Error(Reason::kServiceUnavailable, root_ + " is busy or hangs");
  --running_;
  return result ? std::string(kPeerSuccess) + *result : json::dump(api::status_json(result.error()));
}

std::function<Status(const http::Request&, http::ResponseWriter&)> peer_directory_handler(const std::string& root) {
  return [directory = std::make_shared<PeerDirectory>(root)](const http::Request& request,
                                                             http::ResponseWriter& writer) -> Status {
    // The right to read from nodes must not be enough to delete backups.
    if (request.method != "POST") return Error(Reason::kMethodNotAllowed, "only POST is allowed");
    writer.send(200, "application/octet-stream", directory->serve(request.query(), request.body));
    return {};
  };
}

}  // namespace skerry::backup
