// `skerry token`: with what machines join, and tokens that end.
#include <cstdio>
#include <iostream>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/config/options.h"
#include "control/apiserver/join_tokens.h"
#include "control/cluster/server_tokens.h"
#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "kube/client/remote_client.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

Result<std::string> full_token(const Layout& layout, const std::string& secret, const char* user = "node") {
  auto authority = auth::read_secret_file(layout.server_dir() + "/tls/server-ca.crt");
  if (!authority)
    return Error(authority.error().reason, "no server has run here yet (" + authority.error().message +
                                               "). Run this as root on a server, or set --data-dir");
  return auth::JoinToken{auth::sha256_hex(*authority), user, secret}.format();
}

void print_tokens(const std::vector<auth::LimitedToken>& tokens, WallTime now) {
  std::printf("%-8s %-22s %-6s %s\n", "TOKEN", "EXPIRES", "USES", "DESCRIPTION");
  for (const auto& t : tokens) {
    std::string expires = !t.expires ? "never" : t.expired(now) ? "has expired" : format_rfc3339(*t.expires);
    std::printf("%-8s %-22s %-6s %s\n", t.id.c_str(), expires.c_str(), t.uses ? std::to_string(*t.uses).c_str() : "any",
                t.description.c_str());
  }
}

Status create_token(const Options& options, const Layout& layout, apiserver::JoinTokens& tokens, WallTime now) {
  auto lifetime = parse_duration(options.text("ttl"));
  if (!lifetime || *lifetime < std::chrono::nanoseconds(0) ||
      (*lifetime > std::chrono::nanoseconds(0) && *lifetime < std::chrono::seconds(1)))
    return Error(Reason::kBadRequest,
                 "--ttl must be a duration of at least 1s, such as 30m or 24h, or 0 for no expiry");
  const int64_t uses = options.number("uses");
  if (uses < 0) return Error(Reason::kBadRequest, "--uses must be a number of nodes, or 0 for no limit");
  for (const auto& old : TRY(tokens.list()))
    if (old.expired(now)) (void)tokens.remove(old.id);
  std::optional<std::chrono::seconds> ttl;
  if (*lifetime > std::chrono::nanoseconds(0)) ttl = std::chrono::duration_cast<std::chrono::seconds>(*lifetime);
  std::string made =
      TRY(tokens.create(ttl, uses > 0 ? std::optional(uses) : std::nullopt, options.text("description")));
  std::cout << TRY(full_token(layout, made)) << "\n";
  return {};
}

Status execute_token(const Options& options) {
  const Layout layout = layout_of(options);
  const auto& words = options.rest();
  if (words.empty()) {
    auto secret = auth::read_secret_file(layout.token_file());
    if (!secret)
      return Error(secret.error().reason, "no server has run here yet (" + secret.error().message +
                                              "). Run this as root on a server, or set --data-dir");
    std::cout << TRY(full_token(layout, std::string(trim(*secret)))) << "\n";
    return {};
  }
  if (words.size() == 1 && words[0] == "server") {
    auto secret = auth::read_secret_file(server_token_file(layout));
    if (!secret)
      return Error(secret.error().reason,
                   "there is no server token on this host: start the server with --cluster-init (" +
                       secret.error().message + ")");
    std::cout << TRY(full_token(layout, std::string(trim(*secret)), "server")) << "\n";
    return {};
  }
  SystemClock clock;
  SystemRandom random;
  client::RemoteClient client(TRY(own_server(options, layout)), clock);
  apiserver::JoinTokens tokens(client, clock, random);
  if (words[0] == "create" && words.size() == 1) return create_token(options, layout, tokens, clock.now());
  if (words[0] == "list" && words.size() == 1) {
    print_tokens(TRY(tokens.list()), clock.now());
    return {};
  }
  if (words[0] != "delete" || words.size() < 2) return wrong_arguments("token", options.rest());
  for (size_t i = 1; i < words.size(); ++i) {
    // Also as it was printed: K10...::node:abcdef.0123456789abcdef
    std::string id = words[i].substr(words[i].rfind(':') + 1);
    TRY(tokens.remove(id));
    std::cout << "deleted " << id.substr(0, id.find('.')) << "\n";
  }
  return {};
}

}  // namespace

std::vector<Option> token_options() {
  std::vector<Option> out = all_options();
  out.push_back({"ttl", 0, OptionType::kString, "24h", "Tokens",
                 "Lifetime of the new token; 0 means that it never expires", "TIME"});
  out.push_back({"uses", 0, OptionType::kInt, "0", "Tokens",
                 "Number of nodes that can join with the new token; 0 means no limit"});
  out.push_back({"description", 0, OptionType::kString, "", "Tokens", "Note on what the new token is for", "TEXT"});
  return out;
}

int run_token(const Args& args) {
  return run_command({.name = "token", .table = token_options(), .takes_words = true, .run = execute_token}, args);
}

}  // namespace skerry::app
