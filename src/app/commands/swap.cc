// `skerry replace`: which boxes can be swapped, how old their copies are, and a person's yes.
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/departure.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/node/swapping.h"
#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/quantity.h"
#include "kube/api/storage.h"
#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/http/client.h"
#include "lib/os/files.h"
#include "ops/replace/group_change.h"
#include "ops/replace/holding.h"
#include "ops/replace/lineage.h"
#include "ops/replace/name_transfer.h"
#include "ops/replace/registrar.h"
#include "ops/replace/restore_points.h"
#include "ops/replace/shelf.h"

namespace skerry::app {
namespace {

Status check_backup_group(const Options& options, client::Client& client, const estate::GroupChange& change) {
  const client::RemoteOptions server = TRY(own_server(options, layout_of(options)));
  http::ClientOptions settings;
  settings.tls = server.tls;
  http::Client http(settings);
  const auto responds = [&](const std::string& node) {
    http::ClientRequest request;
    request.url = server.server + "/api/v1/nodes/" + url_encode(node) + "/proxy/healthz";
    request.timeout = seconds(10);
    const auto response = http.send(request);
    return response && response->status == 200;
  };
  const std::vector<estate::EndangeredBackup> endangered = TRY(estate::endangered_backups(client, change, responds));
  if (endangered.empty()) return {};
  std::vector<std::string> risks;
  risks.reserve(endangered.size());
  for (const auto& [node, claims] : endangered)
    risks.push_back("the backup of node " + node + " may have the only copy of " + claims);
  const std::string risk = join(risks, "; ") + ", and this gives it up";
  // Disabling only that node is how a script gives its backup up. The peers keep it until the next `enable`.
  const bool is_meant = change.code.empty() && endangered.size() == 1 && change.nodes == Args{endangered[0].node};
  const bool force = options.flag("force");
  if ((is_meant || force) && enforce_at_terminal({{risk}, {}}, force)) return {};
  return Error(Reason::kConflict,
               risk + ". Recover or replace that node first" +
                   (change.code.empty() ? "" : ", or name it and pass the current code with --code-file") +
                   ". To continue anyway, add --force");
}

Status enable_swapping(const Options& options, client::Client& client, estate::Registrar& registrar,
                       const Args& nodes) {
  estate::SiteSettings settings{options.duration("every"), options.duration("freeze-limit")};
  const auto room = api::Quantity::parse(options.text("max-size"));
  if (!room || room->value() < 0 || settings.every < milliseconds(100) || settings.freeze < milliseconds(100))
    return Error(Reason::kBadRequest,
                 "--max-size must be a size such as 20Gi, and --every and --freeze-limit at least 100ms");
  settings.room_bytes = room->value();
  SystemRandom random;
  const std::string file = options.text("code-file");
  const std::string code = file.empty() ? estate::make_code(random) : TRY(estate::parse_code(TRY(os::read_file(file))));
  settings.is_new_code = file.empty();
  TRY(check_backup_group(options, client, {nodes, code}));
  TRY(registrar.enable(nodes, code, settings));
  std::printf("%s\n", code.c_str());
  std::fprintf(stderr,
               "That is the recovery code of %s; earlier codes are invalid. Keep it on paper, or in a file "
               "skerry-swap.code on a USB drive, away from the nodes: it decrypts their Secrets and volumes.\n",
               join(nodes, ", ").c_str());
  Json replicated;
  replicated["apiVersion"] = "storage.k8s.io/v1";
  replicated["kind"] = "StorageClass";
  replicated["metadata"]["name"] = "replicated";
  replicated["provisioner"] = api::local_path::kProvisioner;
  replicated["parameters"][api::estate::kReplicated] = "true";
  replicated["volumeBindingMode"] = "WaitForFirstConsumer";
  replicated["allowVolumeExpansion"] = true;
  const auto made = client.create(api::storage::kClasses, "", std::move(replicated));
  return made || made.error().is(Reason::kAlreadyExists) ? Status() : made.error();
}

std::string made_ago(const Json& thing, WallTime now) {
  const auto time = parse_rfc3339(json::str(thing, "time"));
  return time ? format_duration(std::chrono::floor<seconds>(now - *time)) + " ago" : "never";
}

void print_estates_here(const std::string& dir, const estate::Holding& holding, WallTime now) {
  if (const Status still = estate::check_not_replaced(dir); !still) std::printf("%s\n", still.error().message.c_str());
  const Json ledger = json::parse_json(os::read_file(dir + "/ledger.json").value_or("")).value_or(Json());
  if (ledger.contains("state"))
    std::printf("%s: %s; looked at every %s, last change copied %s\n", holding.name().c_str(),
                json::str(ledger, "state").c_str(), format_duration(holding.every()).c_str(),
                made_ago(ledger, now).c_str());
  for (const Json& part : json::object_or_empty(json::find(ledger, "parts")))
    if (part.contains("claim"))
      std::printf("  claim %s/%s: last change copied %s\n", json::str(part, "namespace").c_str(),
                  json::str(part, "claim").c_str(), made_ago(part, now).c_str());
  for (const auto& member : holding.members().items()) {
    estate::Shelf shelf(dir + "/kept/" + member.key());
    if (const auto head = estate::Statement::read(shelf.head().value_or("")))
      std::printf("keeps %s: %dMi, made %s\n", member.key().c_str(), static_cast<int>(shelf.bytes() >> 20),
                  made_ago(head->says, now).c_str());
    for (const Json& entry : estate::RestorePoints(dir + "/kept/" + member.key()).entries())
      std::printf("  restore point %s:%s, made %s%s\n", holding.name().c_str(), estate::backup_number(entry).c_str(),
                  made_ago(entry, now).c_str(), estate::is_before_failed_upload(entry) ? ", does not expire" : "");
  }
}

Status print_all_estates(client::Client& client, estate::Registrar& registrar, WallTime now) {
  std::printf("%-24s %s\n", "NODE", "ESTATE");
  const api::List nodes = TRY(client.list(api::kNodes));
  for (const api::ObjectPtr& node : nodes.items) {
    const Json value = node->json(), &notes = json::find(value, {"metadata", "annotations"});
    if (!notes.contains(api::estate::kEnabled)) continue;
    const auto asking = registrar.who_asks(node->meta().name);
    std::printf("%-24s %s\n", node->meta().name.c_str(), json::str(notes, api::estate::kState, "not kept yet").c_str());
    for (const Json& one : asking.value_or(Json::array()))
      std::printf("  the box at %s asks to replace it, since %s: %s\n", json::str(one, "from").c_str(),
                  made_ago(one, now).c_str(), json::str(one, "word").c_str());
  }
  return {};
}

Status print_replacement_token(const Layout& layout, client::Client& client, const std::string& node,
                               const Clock& clock) {
  const std::string join_token = TRY(auth::read_secret_file(layout.server_dir() + "/node-token"));
  auth::JoinToken token = TRY(auth::JoinToken::parse(trim(join_token)));  // for the hash of the CA
  SystemRandom random;
  token.secret = TRY(estate::create_replacement_token(client, node, clock, random));
  std::printf("%s\n", token.format().c_str());
  return {};
}

bool takes_nodes(const std::string& verb, size_t words) {
  if (verb == "token") return words == 1;
  if (verb == "approve") return words == 1 || words == 2;
  return (verb == "enable" || verb == "disable") && words > 0;
}

Status execute_swap(const Options& options) {
  const Layout layout = layout_of(options);
  const std::string verb = options.rest().empty() ? "" : options.rest()[0];
  const Args words(options.rest().begin() + !verb.empty(), options.rest().end());
  SystemClock clock;
  SystemRandom random;
  const auto server = own_server(options, layout);
  if (verb == "status" && words.empty()) {
    const auto holding = estate::Holding::load(estate_dir(layout));
    if (holding) print_estates_here(estate_dir(layout), *holding, clock.now());
    if (!server) return holding ? Status() : holding.error();
  } else if (!takes_nodes(verb, words.size())) {
    return wrong_arguments("replace", options.rest());
  }
  if (!server) return server.error();
  client::RemoteClient client(*server, clock);
  estate::Registrar registrar(client, clock, random);
  if (verb == "status") return print_all_estates(client, registrar, clock.now());
  if (verb == "enable") return enable_swapping(options, client, registrar, words);
  if (verb == "token") return print_replacement_token(layout, client, words[0], clock);
  if (verb == "approve") {
    const std::string word = TRY(registrar.approve(words[0], words.size() == 2 ? words[1] : ""));
    std::printf("the host that shows %s may replace %s within an hour\n", word.c_str(), words[0].c_str());
    return {};
  }
  TRY(check_backup_group(options, client, {words}));
  for (const std::string& node : words) TRY(registrar.disable(node));
  return {};
}

}  // namespace

std::vector<Option> swap_options() {
  std::vector<Option> out = all_options();
  out.push_back(
      {"every", 0, OptionType::kString, "1m", "Swapping", "Interval at which a node backs up its changes", "DURATION"});
  out.push_back({"freeze-limit", 0, OptionType::kString, "10s", "Swapping",
                 "Maximum time that pods are frozen to copy volumes that keep changing", "DURATION"});
  out.push_back({"max-size", 0, OptionType::kString, "0", "Swapping",
                 "Maximum size that a peer stores for each node, such as 20Gi; 0 means a fifth of its disk", "SIZE", "",
                 "room"});
  out.push_back({"code-file", 0, OptionType::kString, "", "Swapping",
                 "File with the current recovery code, to keep it when you change nodes or settings", "FILE"});
  out.push_back({"force", 0, OptionType::kBool, "false", "Swapping",
                 "Enable or disable nodes even if that gives up the only copy of another node's volumes"});
  return out;
}

int run_swap(const Args& args) {
  return run_command({.name = "replace", .table = swap_options(), .takes_words = true, .run = execute_swap}, args);
}

}  // namespace skerry::app
