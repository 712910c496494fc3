#include "control/cluster/server_tokens.h"

#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"

namespace skerry::app {
namespace {

Result<std::string> given_secret(const auth::TokenSource& source) {
  const std::string text = TRY(auth::read_token(source));
  return text.starts_with("K10") ? TRY(auth::JoinToken::parse(text)).secret : text;
}

}  // namespace

Result<ServerTokens> choose_tokens(const std::string& token, const std::string& agent_token, bool joins,
                                   ServerTokens kept) {
  if (agent_token.empty()) {
    const bool is_shared = !kept.nodes.empty() && kept.nodes == kept.servers;
    if (token.empty() || (joins && !is_shared) || token == kept.servers) return kept;
    if (is_shared) kept.servers = token;
    kept.nodes = token;
    return kept;
  }
  if (!token.empty() && (token == agent_token || token == kept.nodes))
    return Error(Reason::kBadRequest,
                 "token: when agent-token is set, token lets servers join and read the cluster's keys, so it must "
                 "differ from the tokens that nodes have. Choose another, or leave it out");
  if (!token.empty()) kept.servers = token;
  if (agent_token == kept.servers)
    return Error(Reason::kBadRequest, "agent-token: must differ from the servers' token, which no node may have");
  kept.nodes = agent_token;
  return kept;
}

void restore_missing_tokens(const Layout& layout) {
  for (const std::string& file : {layout.token_file(), server_token_file(layout)}) os::restore_if_missing(file);
}

Result<std::string> read_replaceable_secret(const std::string& path) {
  const Result<std::string> text = auth::read_secret_file(path);
  if (!text && (text.error().is(Reason::kNotFound) || text.error().is(Reason::kGone))) return "";
  return text;
}

Result<ServerTokens> load_tokens(const ClusterOptions& options, const Layout& layout, bool several, Random& random) {
  ServerTokens kept;
  kept.nodes = trim(TRY(read_replaceable_secret(layout.token_file())));
  kept.servers = trim(TRY(read_replaceable_secret(server_token_file(layout))));
  // A token that nodes and servers share is replaced in two files. The marker lets the next start write the second.
  const std::string marker = layout.server_dir() + "/token-changing";
  if (TRY(os::is_present(marker))) kept.nodes = kept.servers;
  const std::string token = TRY(given_secret(options.token)), agent = TRY(given_secret(options.agent_token));
  const bool joins = !options.server.empty();
  const bool is_new = kept.nodes.empty() && (kept.servers.empty() || kept.servers == token);
  const bool is_plain = !token.empty() && token == TRY(auth::read_token(options.token));
  if (several && is_new && is_plain && !joins && agent.empty()) {
    LOG_WARN("server",
             "both agents and servers join with this token, so anyone who has it can get the cluster's keys. To "
             "separate them, restart with a new token and a different agent-token");
    kept = {token, token};
  }
  ServerTokens now = TRY(choose_tokens(token, agent, joins, kept));
  if (several && !token.empty() && !kept.servers.empty() && token != now.servers && (joins || token != kept.nodes))
    LOG_WARN("server",
             "token: the token for servers has not changed. To change it, restart every server with both token and "
             "agent-token");
  if (now.nodes == now.servers && now.nodes != kept.nodes) TRY(os::write_file_atomic(marker, "", 0600));
  // This one first: once it is kept, it is never taken for the nodes'.
  if (several || !now.servers.empty())
    now.servers = TRY(auth::load_or_create_secret(server_token_file(layout), now.servers, random));
  now.nodes = TRY(auth::load_or_create_secret(layout.token_file(), now.nodes, random));
  if (os::exists(marker)) TRY(os::remove_file(marker));
  return now;
}

std::string given_secret_of(const auth::TokenSource& source) {
  const std::string text = auth::read_token(source).value_or("");
  const auto token = auth::JoinToken::parse(text);
  return token && text.starts_with("K10") ? token->secret : text;
}

std::vector<std::string> snapshot_secrets(const Layout& layout, const auth::TokenSource& token) {
  const std::string own = os::exists(server_token_file(layout)) ? server_token_file(layout) : layout.token_file();
  std::vector<std::string> secrets;
  secrets.emplace_back(trim(os::read_checked(own, 4096).value_or("")));
  secrets.push_back(given_secret_of(token));
  std::erase(secrets, "");
  return secrets;
}

}  // namespace skerry::app
