#include "store/raft/witness/place.h"

#include <atomic>
#include <climits>
#include <cstdlib>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/os/mounts.h"
#include "store/raft/witness/errands.h"
#include "store/raft/witness/forms.h"
#include "store/raft/witness/record_file.h"
#include "store/raft/witness/service.h"

namespace skerry::raft::witness {
namespace {

constexpr auto kServicePatience = seconds(2);

struct HostAndPort {
  std::string host;
  uint16_t port;
};

Result<HostAndPort> parse_place(const std::string& address) {
  const auto url = Url::parse("witness://" + address);
  const int64_t port = !url ? 0 : url->port.empty() ? kDefaultPort : parse_int(url->port).value_or(0);
  if (port <= 0 || port > 65535 || url->authority() != address)
    return Error(
        Reason::kInvalid,
        in_quotes(address) + " is neither HOST[:PORT] of a `skerry witness` nor the absolute path of a directory");
  return HostAndPort{url->host, static_cast<uint16_t>(port)};
}

Status check_share(const std::string& folder, Ask ask) {
  char real[PATH_MAX];
  if (!::realpath(folder.c_str(), real)) return {};
  const std::vector<os::MountEntry> mounts = TRY(os::list_mounts());
  TRY(check_locks_are_shared(real, mounts));
  Status advisable = check_mount_is_advisable(real, mounts);
  if (advisable || ask == Ask::kCreate) return advisable;
  if (static std::atomic_flag has_warned; !has_warned.test_and_set())
    LOG_WARN("raft", "the witness is not safe, because " << advisable.error().message << ". Move it to another share");
  return {};
}

}  // namespace

const Member* find_witness(const Members& members) {
  for (const Member& member : members)
    if (member.kind == Kind::kWitness) return &member;
  return nullptr;
}

uint64_t subterm_of(const Member& witness) { return number_at(witness.details, 0); }

Member in_next_subterm(Member witness) {
  witness.details.replace(0, 8, number_bytes(subterm_of(witness) + 1));
  return witness;
}

Result<Member> describe(MemberId id, std::string name, const std::string& address, const std::string& token) {
  Member witness{id, std::move(name), "", Kind::kWitness, false, number_bytes(0)};
  if (address.starts_with('/')) {
    if (!token.empty()) return Error(Reason::kInvalid, "a witness in a directory does not use a token");
    witness.address = clean_path(address);
    return witness;
  }
  const HostAndPort place = TRY(parse_place(address));
  if (token.empty())
    return Error(Reason::kInvalid, "the witness token is required: run `skerry witness token` on the witness");
  witness.address = url_host(place.host) + ":" + std::to_string(place.port);
  witness.details += key_for(token, id);
  return witness;
}

Status create(const Member& witness, uint64_t cluster) {
  const Errands once([witness](const Request& request) { return ask(witness, request); },
                     {Ask::kCreate, cluster, witness.id, 0, 0, {}}, std::chrono::hours(1), [] {});
  std::optional<std::string> trouble;
  while (!(trouble = once.trouble(SystemClock().mono()))) sleep_for(milliseconds(5));
  if (trouble->empty()) return {};
  return Error(Reason::kServiceUnavailable, "the witness at " + witness.address + ": " + *trouble);
}

Result<Answer> ask(const Member& witness, const Request& request) {
  if (witness.address.starts_with('/')) {
    // Each time and on each server: a share is mounted by hand, and may be so differently tomorrow.
    TRY(check_share(witness.address, request.ask));
    return answer_from_file(witness.address, request);
  }
  const HostAndPort place = TRY(parse_place(witness.address));
  const std::string key = witness.details.size() > 8 ? witness.details.substr(8) : "";
  return ask_service(place.host, place.port, key, request, kServicePatience);
}

}  // namespace skerry::raft::witness
