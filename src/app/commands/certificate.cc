// `skerry certificate`: when this machine's certificates end, and replacing them and the cluster's authorities.
#include <algorithm>
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "control/cluster/cluster_keys.h"
#include "control/cluster/datastore.h"
#include "control/cluster/restore_journal.h"
#include "kube/auth/bundle.h"
#include "kube/auth/rotation.h"
#include "lib/base/strings.h"
#include "lib/os/file_cipher.h"
#include "lib/os/files.h"
#include "node/join/credentials_keeper.h"

namespace skerry::app {
namespace {

void print_certificate(const std::string& name, const std::string& pem, const char* remark = "") {
  const auto info = auth::parse_certificate(pem);
  const auto expiry = info && !info->ca ? info->not_after : auth::expiry_of_chain(pem);
  const std::string ends = !info ? "unreadable" : expiry ? format_rfc3339(*expiry) : "never";
  std::printf("%-24s %-22s %s%s\n", name.c_str(), ends.c_str(), info ? info->common_name.c_str() : "", remark);
}

void warn_of_expiring_cas(const std::string& tls) {
  const WallTime now = SystemClock().now();
  for (const char* name : auth::kAuthorityNames) {
    const auto expiry = auth::expiry_of_chain(os::read_file(tls + "/" + name + ".crt").value_or(""));
    if (expiry && *expiry < now + auth::kRenewBefore)
      std::printf("\n%s %s. If the clock is right, run `skerry certificate rotate-ca` and restart skerry.\n", name,
                  *expiry < now ? "has expired" : "expires within 90 days");
  }
}

Status check_certificates(const Layout& layout, const std::string& tls) {
  std::printf("%-24s %-22s %s\n", "CERTIFICATE", "ENDS", "SUBJECT");
  if (!os::exists(tls + "/server-ca.crt")) {
    const NodeIdentity node = TRY(kept_identity(layout.agent_dir() + "/identity.json"));
    print_certificate("server-ca", node.server_ca_pem);
    print_certificate("client", node.client.cert_pem);
    print_certificate("serving", node.serving.cert_pem);
    return {};
  }
  const auth::Lineages past = TRY(auth::read_lineages(tls));
  for (size_t i = 0; i < past.size(); ++i) {
    const std::string name = auth::kAuthorityNames[i];
    print_certificate(name, os::read_file(tls + "/" + name + ".crt").value_or(""));
    for (size_t k = 0; k < past[i].trusted; ++k) print_certificate(name, past[i].earlier[k], " (still trusted)");
  }
  for (const std::string name : auth::kLeafNames)
    print_certificate(name, os::read_file(tls + "/" + name + ".crt").value_or(""));
  if (os::exists(tls + "/" + auth::kPendingFile)) std::puts("\nA rotation is pending until the next start.");
  else warn_of_expiring_cas(tls);
  return {};
}

Status keep_copy_of(const std::string& tls) {
  std::string copy;
  for (int n = 1; copy.empty() || os::exists(copy); ++n) copy = tls + "-before-" + std::to_string(n);
  // It gets its name only when it is complete.
  const std::string draft = tls + "-before.tmp";
  TRY(os::remove_tree(draft));
  TRY(os::make_dirs(draft, 0700));
  for (const std::string& name : TRY(os::list_directory(tls)))
    if (is_cluster_key("tls/" + name) && !os::is_directory(tls + "/" + name))
      TRY(os::write_file_atomic(draft + "/" + name, TRY(auth::read_secret_file(tls + "/" + name)), 0600));
  TRY(os::rename_file(draft, copy));
  TRY(os::sync_directory(tls.substr(0, tls.rfind('/'))));
  std::printf("The current keys are saved in %s. Delete that directory once the rotation has succeeded.\n",
              copy.c_str());
  return {};
}

// False: there is nothing to do.
Result<bool> rotate_on_server(const Options& options, const Layout& layout, const std::string& tls,
                              auth::Rotation rotation) {
  const std::string pending = tls + "/" + auth::kPendingFile, given = options.text("path");
  TRY(options.check_not_empty("path"));
  TRY(check_not_restoring(layout));
  if (os::exists(pending))
    return Error(Reason::kConflict, "a rotation is already pending: restart skerry first, or delete " + pending);
  const std::string plan = TRY(given.empty() ? auth::plan_rotation(tls, rotation) : auth::read_secret_file(given));
  TRY(auth::check_plan(tls, plan));
  const std::string next_ca = auth::planned_server_ca(plan);
  if (rotation == auth::Rotation::kFinish && !next_ca.empty())
    return Error(Reason::kBadRequest,
                 given + " begins a rotation. To finish one, use the file that `rotate-ca --finish` has written");
  // Applied again, it would undo a later --finish.
  if (next_ca == TRY(auth::read_secret_file(tls + "/server-ca.crt"))) return false;
  if (rotation == auth::Rotation::kAuthorities) TRY(keep_copy_of(tls));
  TRY(os::write_file_atomic(pending, plan, 0600));
  if (TRY(os::read_file(pending)) != plan) return internal_error(pending + " was not written correctly: delete it");
  if (rotation != auth::Rotation::kLeaves && given.empty() &&
      store_kind(cluster_options(options), layout) != StoreKind::kSqlite)
    std::printf(
        "All servers need the same CAs. FIRST copy %s, which has their keys, to each other server, and run "
        "`skerry certificate rotate-ca --path FILE` there. Then, on one server at a time:\n",
        (os::cipher_for(pending) != nullptr ? "the output of `skerry secrets-encrypt print " + pending + "`" : pending)
            .c_str());
  return true;
}

Status execute_certificate(const Options& options) {
  const Layout layout = layout_of(options);
  const std::string tls = layout.server_dir() + "/tls", word = join(options.rest(), " ");
  const bool server = os::exists(tls + "/server-ca.crt"), finish = options.flag("finish");
  if (word != "rotate-ca" && ((word != "check" && word != "rotate") || finish || options.given("path")))
    return wrong_arguments("certificate", options.rest());
  if (!server && !os::exists(layout.agent_dir() + "/identity.json"))
    return Error(Reason::kNotFound, "neither a server nor an agent has run in " + layout.data_dir +
                                        ". Run this as root, or set --data-dir");
  if (word == "check") return check_certificates(layout, tls);
  if (!server && word == "rotate-ca")
    return Error(Reason::kConflict, "cannot rotate the CAs on an agent. Run this on a server");
  auth::Rotation rotation = finish ? auth::Rotation::kFinish : auth::Rotation::kAuthorities;
  if (word == "rotate") rotation = auth::Rotation::kLeaves;
  bool is_pending = true;
  if (server) is_pending = TRY(rotate_on_server(options, layout, tls, rotation));
  else TRY(os::write_file_atomic(renewal_wish_file(layout), ""));
  std::puts(is_pending ? "Restart skerry for it to take effect. Pods keep running."
                       : "This server already has the CAs of that file, so nothing was changed.");
  return {};
}

}  // namespace

std::vector<Option> certificate_options() {
  std::vector<Option> out = all_options();
  out.push_back(
      {"finish", 0, OptionType::kBool, "false", "Certificates", "With rotate-ca, stop trusting the previous CAs"});
  out.push_back({"path", 0, OptionType::kString, "", "Certificates",
                 "With rotate-ca, apply the rotation file that another server prepared", "FILE"});
  return out;
}

int run_certificate(const Args& args) {
  return run_command(
      {.name = "certificate", .table = certificate_options(), .takes_words = true, .run = execute_certificate}, args);
}

}  // namespace skerry::app
