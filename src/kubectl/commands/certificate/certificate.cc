#include "kubectl/commands/certificate/certificate.h"

#include "kubectl/commands/completion.h"
#include "kubectl/commands/objects.h"
#include "kubectl/commands/select.h"
#include "kubectl/commands/write_flags.h"
#include "lib/base/clock.h"

namespace skerry::kubectl {

namespace {

std::vector<Flag> flags_certificate() {
  return std::vector<Flag>{
             {"force", 0, FlagType::kBool, "false", "Write the decision again although the request already has it."},
             selector_flag(),
         } +
         file_flags("Read the requests to decide on from this file, directory or URL.") + print_flags();
}

bool has_condition(const Json& csr, std::string_view type) {
  for (auto& c : json::array_or_empty(json::find(csr, {"status", "conditions"})))
    if (json::str(c, "type") == type) return true;
  return false;
}

Result<int> decide(Session& s, bool approve) {
  const char* type = approve ? "Approved" : "Denied";
  auto printer = TRY(result_printer(s, DryRun::kNone, true));
  Selection q = selection_of(s);
  if (q.filenames.empty() && q.kustomize.empty()) q.words.insert(q.words.begin(), "certificatesigningrequests");
  if (q.words.size() == 1 && q.label_selector.empty())
    return plain_error("one or more CSRs must be specified as <name> or -f <filename>");
  auto items = TRY(select_items(s, q, {.fetch = true}));
  auto* objects = TRY(s.objects());
  for (auto& item : items) {
    Json csr = item.object;
    if (has_condition(csr, approve ? "Denied" : "Approved")) {
      s.fail(plain_error("certificate signing request \"" + item.name + "\" is already " +
                         (approve ? "Denied" : "Approved")));
      continue;
    }
    if (!has_condition(csr, type) || s.flags.boolean("force")) {
      Json kept = Json::array();
      for (auto& c : json::array_or_empty(json::find(csr, {"status", "conditions"})))
        if (json::str(c, "type") != type) kept.push_back(c);
      kept.push_back({{"type", type},
                      {"status", "True"},
                      {"reason", approve ? "KubectlApprove" : "KubectlDeny"},
                      {"message", approve ? "This CSR was approved by kubectl certificate approve."
                                          : "This CSR was denied by kubectl certificate deny."},
                      {"lastUpdateTime", format_rfc3339(SystemClock().now())}});
      csr["status"]["conditions"] = std::move(kept);
      auto answer = objects->replace(item.mapping, "", item.name, csr, {.subresource = "approval"});
      if (!answer) {
        s.fail(answer.error());
        continue;
      }
      csr = std::move(*answer);
    }
    TRY(printer->print(item, csr, approve ? "approved" : "denied"));
  }
  return 0;
}

std::vector<std::string> complete_requests(Session& s, const std::string& prefix) {
  return complete_names(s, "certificatesigningrequests", prefix);
}

constexpr Command kApprove{
    .use = "approve (-f FILENAME | NAME)",
    .brief = "Let the signer issue a requested certificate",
    .text = "Let the signer give out the certificate that a request asks for. Look at what it asks for first.",
    .examples = "  kubectl certificate approve csr-x7z\n",
    .flags = flags_certificate,
    .run = [](Session& s) { return decide(s, true); },
    .complete = complete_requests,
};
constexpr Command kDeny{
    .use = "deny (-f FILENAME | NAME)",
    .brief = "Refuse a requested certificate",
    .examples = "  kubectl certificate deny csr-x7z\n",
    .flags = flags_certificate,
    .run = [](Session& s) { return decide(s, false); },
    .complete = complete_requests,
};
constexpr const Command* kCertificateChildren[] = {&kApprove, &kDeny};

}  // namespace

constexpr Command kCertificate{
    .use = "certificate SUBCOMMAND",
    .brief = "Decide on certificate signing requests",
    .text = "Decide about certificate signing requests.",
    .examples =
        "  # What waits for a decision\n  kubectl get csr\n\n  # Let the signer sign it\n  kubectl certificate approve "
        "csr-x7z\n",
    .children = kCertificateChildren,
};

}  // namespace skerry::kubectl
