#include "kube/auth/rotation.h"

#include <algorithm>

#include "kube/auth/openssl.h"
#include "lib/base/log.h"
#include "lib/json/json.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"

namespace skerry::auth {
namespace {

constexpr const char* kPastFile = "rotations.json";

Result<Json> read_past(const std::string& dir) {
  const auto text = read_secret_file(dir + "/" + kPastFile);
  if (!text) return text.error().is(Reason::kNotFound) ? Result<Json>(Json::object()) : text.error();
  auto past = json::parse_json(*text);
  if (!past || !past->is_object()) return internal_error(dir + "/" + kPastFile + " is damaged");
  return past;
}

// The certificate of `next`, with `before` as its issuer.
Result<std::string> cross_sign(const std::string& next, const KeyPair& before) {
  const CertPtr cert = TRY(parse_x509(next)), issuer = TRY(parse_x509(before.cert_pem));
  const KeyPtr key = TRY(parse_private_key(before.key_pem));
  if (!set_serial(cert.get()) || !X509_set_issuer_name(cert.get(), X509_get_subject_name(issuer.get())) ||
      !add_extension(cert.get(), issuer.get(), NID_authority_key_identifier, "keyid") ||
      X509_sign(cert.get(), key.get(), EVP_sha256()) <= 0)
    return openssl_error("signing the new CA");
  return to_pem(cert.get());
}

Status plan_authority(const std::string& dir, const std::string& name, Json& past, Json& files) {
  KeyPair before;
  before.cert_pem = TRY(read_secret_file(dir + "/" + name + ".crt"));
  before.key_pem = TRY(read_secret_file(dir + "/" + name + ".key"));
  TRY(Authority::from_pem(before));
  std::vector<std::string> earlier = json::strings(json::find(past, "earlier"));
  earlier.insert(earlier.begin(), before.cert_pem);
  // Another name each time: chains are built by names.
  const KeyPair next = TRY(make_authority("skerry-" + name + "-" + std::to_string(earlier.size() + 1)));
  const std::string cross = TRY(cross_sign(next.cert_pem, before)) + json::str(past, "cross");
  const int64_t trusted = json::integer(past, "trusted") + 1;
  past["cross"] = cross;
  past["trusted"] = trusted;
  past["earlier"] = earlier;
  files[name + ".key"] = next.key_pem;
  files[name + ".crt"] = next.cert_pem;
  return {};
}

// A rotation writes each CA's key and certificate together or not at all.
Status check_planned_authorities(const Json& files) {
  for (const std::string name : kAuthorityNames) {
    KeyPair pair;
    pair.cert_pem = json::str(files, name + ".crt");
    pair.key_pem = json::str(files, name + ".key");
    if ((!pair.cert_pem.empty() || !pair.key_pem.empty()) && !Authority::from_pem(std::move(pair)))
      return Error(Reason::kConflict, "the rotation is corrupt: " + name + ".key does not match its certificate");
  }
  return {};
}

}  // namespace

Result<Lineages> read_lineages(const std::string& dir) {
  const Json past = TRY(read_past(dir));
  Lineages all;
  for (size_t i = 0; i < all.size(); ++i) {
    const Json& one = json::find(past, kAuthorityNames[i]);
    all[i].earlier = json::strings(json::find(one, "earlier"));
    all[i].trusted = std::min(static_cast<size_t>(json::integer(one, "trusted")), all[i].earlier.size());
    all[i].cross_pem = json::str(one, "cross");
  }
  return all;
}

Result<std::string> plan_rotation(const std::string& dir, Rotation rotation) {
  Json plan, past = TRY(read_past(dir));
  plan["version"] = past["version"] = 1;
  plan["from"] = sha256_hex(TRY(read_secret_file(dir + "/server-ca.crt")));
  Json& files = plan["files"] = Json::object();
  if (rotation == Rotation::kFinish && json::integer(past, {"server-ca", "trusted"}) == 0)
    return Error(Reason::kConflict, "no previous CAs are trusted: there is nothing to finish");
  for (const char* name : kAuthorityNames) {
    if (rotation == Rotation::kAuthorities) TRY(plan_authority(dir, name, past[name], files));
    if (rotation == Rotation::kFinish) past[name]["trusted"] = 0;
  }
  if (rotation != Rotation::kLeaves) files[kPastFile] = json::dump(past);
  return json::dump(plan);
}

Result<std::optional<std::string>> plan_catch_up(const std::string& dir,
                                                 const std::function<std::string(const std::string&)>& other) {
  const Json theirs = json::find(json::parse_json(other(kPastFile)).value_or(Json()), "server-ca");
  if (theirs.is_null()) return {std::nullopt};
  const std::string now = TRY(read_secret_file(dir + "/server-ca.crt"));
  const Json past = TRY(read_past(dir));
  const bool has_rotated = std::ranges::count(json::strings(json::find(theirs, "earlier")), now) > 0;
  const bool has_finished =
      other("server-ca.crt") == now && json::integer(theirs, "trusted") < json::integer(past, {"server-ca", "trusted"});
  if (!has_rotated && !has_finished) return {std::nullopt};
  Json plan = json::object_of("version", 1, "from", sha256_hex(now));
  plan["files"][kPastFile] = other(kPastFile);
  if (has_rotated)
    for (const std::string name : kAuthorityNames)
      for (const std::string& file : {name + ".key", name + ".crt"}) plan["files"][file] = other(file);
  return {json::dump(plan)};
}

std::string planned_server_ca(const std::string& plan) {
  return json::str(json::parse_json(plan).value_or(Json()), {"files", "server-ca.crt"});
}

Status check_plan(const std::string& dir, const std::string& text) {
  const Json plan = json::parse_json(text).value_or(Json());
  const std::string now = TRY(read_secret_file(dir + "/server-ca.crt"));
  if (json::str(plan, "from") == sha256_hex(now) || json::str(plan, {"files", "server-ca.crt"}) == now)
    return check_planned_authorities(json::find(plan, "files"));
  return Error(Reason::kConflict, "that is not a valid rotation of the CAs in " + dir);
}

Status carry_out_pending(const std::string& dir) {
  const std::string file = dir + "/" + kPendingFile;
  const auto text = read_secret_file(file);
  if (!text) return text.error().is(Reason::kNotFound) ? Status() : text.error();
  if (const Status fits = check_plan(dir, *text); !fits) {
    // After a read error the rotation may be half done.
    if (!fits.error().is(Reason::kConflict) && !fits.error().is(Reason::kNotFound)) return fits;
    LOG_WARN("server", file << " is not carried out: " << fits.error().message);
    return {};
  }
  const Json plan = TRY(json::parse_json(*text));
  const auto write = [&](const std::string& name) -> Status {
    const std::string content = json::str(json::find(plan, "files"), name);
    if (content.empty()) return {};
    const std::string path = dir + "/" + name;
    TRY(write_secret_file(path, content));
    return TRY(os::read_file(path)) == content ? Status() : internal_error(path + " was not written correctly");
  };
  TRY(write(kPastFile));
  for (const std::string name : kAuthorityNames) {
    TRY(write(name + ".key"));
    TRY(write(name + ".crt"));
  }
  for (const char* name : kLeafNames) TRY(os::remove_checked(dir + "/" + name + ".crt"));
  TRY(os::sync_directory(dir));
  TRY(os::remove_checked(file));
  LOG_INFO("server", "rotated the certificates that `skerry certificate` prepared");
  return os::sync_directory(dir);
}

}  // namespace skerry::auth
