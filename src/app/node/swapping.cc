#include "app/node/swapping.h"

#include <unistd.h>

#include <csignal>
#include <utility>

#include "app/commands/take_down.h"
#include "kube/api/node.h"
#include "kube/auth/tokens.h"
#include "kube/client/server_name.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/crypto/primitives.h"
#include "lib/os/files.h"
#include "node/join/join.h"
#include "ops/replace/heir.h"
#include "ops/replace/steward.h"

namespace skerry::app {
namespace {

Result<std::string> seed_by_approval(const Options& options, const Layout& layout, const std::string& name,
                                     const std::string& text) {
  const std::string url = options.text("server");
  if (text.empty())
    return Error(Reason::kBadRequest,
                 "to replace a node, this host needs the recovery code (--replace-code, or a USB drive), or a join "
                 "token (--token) and `skerry replace approve` on the server");
  const auto token = TRY(auth::JoinToken::parse(trim(text)));
  SystemRandom random;
  Json question;
  question["name"] = name;
  question["secret"] = hex_encode(  // the same after a restart
      crypt::hmac_sha256(TRY(auth::load_or_create_secret(layout.node_password_file(), "", random)), "approval"));
  const auto ask = [&]() -> Result<Json> {
    http::ClientOptions trusting;
    trusting.tls.ca_pem = TRY(authority_of_token(url, token));
    trusting.tls.server_name = client::server_name_for(url, trusting.tls.ca_pem);
    trusting.bearer_token = token.bearer(trusting.tls.ca_pem);
    http::Client client(trusting);
    return estate::ask_registrar(client, url, question);
  };
  for (std::string said;; sleep_for(seconds(2))) {
    const Result<Json> answer = ask();
    if (answer && answer->contains("seed")) return base64_decode(json::str(*answer, "seed")).value_or("");
    if (!answer && answer.error().http_code() < 409) return answer.error();
    const std::string word = estate::word_of(json::str(question, "secret"));
    const std::string now = answer ? "waiting for `skerry replace approve " + name + " " + word + "` on the server"
                                   : "without a recovery code the server must be reachable: " + answer.error().message;
    if (std::exchange(said, now) != now) LOG_WARN("agent", now);
  }
}

// So that the node's endpoint listens, and the server refuses it, which has the node ask for true ones.
Status write_stand_in(const Layout& layout, estate::Inheritance inherited, const Clock& clock) {
  auth::CertificateSpec spec;
  spec.common_name = api::user_of_node(inherited.name);
  spec.server = spec.client = true;
  const auth::KeyPair pair = TRY(TRY(auth::Authority::create("Skerry heir")).issue(spec, clock.now()));
  Json& identity = inherited.cluster;
  identity["clientCertificate"] = identity["servingCertificate"] = pair.cert_pem;
  identity["clientKey"] = identity["servingKey"] = pair.key_pem;
  TRY(auth::write_secret_file(estate_dir(layout) + "/name", inherited.name));
  return auth::write_secret_file(layout.agent_dir() + "/identity.json", json::dump(identity));
}

}  // namespace

Status see_to_succession(const Options& options, const Layout& layout, const std::string& token, const Clock& clock) {
  const std::string dir = estate_dir(layout), name = options.text("replace"), file = options.text("replace-code-file");
  std::string code = options.text("replace-code");
  const bool told = !name.empty() || !code.empty() || !file.empty();
  if (os::exists(layout.agent_dir() + "/identity.json")) {
    if (told && !os::exists(dir + "/name"))
      LOG_WARN("agent",
               "replace: ignored because this machine is already a node. Only a host that has not joined can replace a "
               "node");
    return estate::check_for_heir(dir);
  }
  if (!told && (options.given("token") || options.given("token-file"))) return {};
  if (code.empty()) code = file.empty() ? estate::code_on_stick(dir + "/mount") : TRY(os::read_file(file, 4096));
  if (!told && code.empty()) return {};
  if (!name.empty() && !is_dns_subdomain(name))
    return Error(Reason::kBadRequest, "replace: the value is not a valid node name");
  const bool has_code = !code.empty() || name.empty();
  const std::string key = TRY(has_code ? estate::parse_code(code) : seed_by_approval(options, layout, name, token));
  const auto seed_of = [&](const std::string& node) { return has_code ? estate::seed_of(key, node) : key; };
  TRY(write_stand_in(layout, TRY(estate::inherit(layout.data_dir, seed_of, name, clock)), clock));
  LOG_INFO("agent", "this host has replaced the node. Remove the recovery code from it; it is no longer needed");
  return {};
}

void stop_as_replaced() { ::kill(::getpid(), SIGTERM); }

Status claim_inheritance(const Layout& layout, http::Client& client, const std::string& server_url, Random& random) {
  if (!os::exists(estate_dir(layout) + "/holding.json")) return {};
  const std::string password = TRY(auth::load_or_create_secret(layout.node_password_file(), "", random));
  Status shown = estate::show_deed(estate_dir(layout), client, server_url, password);
  client.forget_connections();
  if (!shown && shown.error().is(Reason::kForbidden)) stop_as_replaced();
  return shown;
}

Status retire_if_replaced(const Layout& layout) {
  Status still = estate::check_not_replaced(estate_dir(layout));
  Complaints complaints;
  if (!still) take_down_node(layout, complaints);
  for (const std::string& complaint : complaints.list()) LOG_WARN("agent", complaint);
  return still;
}

}  // namespace skerry::app
