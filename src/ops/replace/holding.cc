#include "ops/replace/holding.h"

#include <algorithm>

#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::estate {

Json read_note(const std::string& path) {
  return json::parse_json(auth::read_secret_file(path).value_or("")).value_or(Json());
}

Status write_note(const std::string& path, const Json& value) {
  TRY(os::make_dirs(path.substr(0, path.rfind('/')), 0700));
  return auth::write_secret_file(path, json::dump(value));
}

Result<Holding> Holding::from(Json value) {
  Holder holder{TRY(Deed::parse(json::str(value, "deed"))), base64_decode(json::str(value, "secret")).value_or("")};
  Holding holding{std::move(value), std::move(holder)};
  if (holding.holder.secret.empty() || holding.members().size() > kMostMembers || !holding.honours(holding.holder.deed))
    return Error(Reason::kInvalid, "the node replacement configuration is incomplete");
  for (const auto& member : holding.members().items())
    if (!is_dns_subdomain(member.key()))
      return Error(Reason::kInvalid, "the node replacement configuration has an invalid node name");
  return holding;
}

Result<Holding> Holding::load(const std::string& dir) {
  Json value = read_note(dir + "/holding.json");
  if (value.is_null())
    return Error(Reason::kNotFound, "node replacement is not enabled for this node (see `skerry replace enable`)");
  return from(std::move(value));
}

Status Holding::save(const std::string& dir) const { return write_note(dir + "/holding.json", value); }

void Holding::set(Holder next) {
  holder = std::move(next);
  value["deed"] = holder.deed.text();
  value["secret"] = base64_encode(holder.secret);
}

milliseconds Holding::every() const {
  return milliseconds(std::clamp<int64_t>(json::integer(value, "everyMs"), 100, 24 * 3600'000));
}

Status note_replaced(const std::string& dir, const Deed& heir) {
  return os::write_file_atomic(dir + "/replaced", heir.text(), 0600);
}

Status note_replaced(const std::string& dir) {
  TRY(os::make_dirs(dir, 0700));
  return os::write_file_atomic(dir + "/replaced", "", 0600);
}

Status check_not_replaced(const std::string& dir) {
  return os::exists(dir + "/replaced") ? Status(replaced_error()) : Status();
}

Error replaced_error() {
  return Error(Reason::kForbidden,
               "this host was replaced: another host is now the node, so no pod runs here. Its volumes are untouched. "
               "To use it again, as a spare or under another name, run `skerry uninstall` first");
}

}  // namespace skerry::estate
