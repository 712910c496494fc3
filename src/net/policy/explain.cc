#include "net/policy/explain.h"

#include <list>
#include <set>

#include "kube/api/mesh.h"
#include "kube/api/network_policy.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"
#include "net/policy/authorization.h"
#include "net/policy/charter.h"
#include "net/policy/policy.h"

namespace skerry::policy {
namespace {

Result<Port> port_in(const std::string& text) {
  const auto words = split(text, '/');
  const std::string name = words.size() == 2 ? to_lower(words[1]) : "tcp";
  const Port protocol = name == "tcp" ? kTcp : name == "udp" ? kUdp : name == "sctp" ? kSctp : kOtherProtocols;
  const int64_t number = parse_int(words[0]).value_or(0);
  if (words.size() > 2 || protocol == kOtherProtocols || number < 1 || number >= kPortsOfProtocol)
    return Error(Reason::kBadRequest, in_quotes(text) + " is not a port such as 80, 53/udp or 9000/sctp");
  return protocol + static_cast<Port>(number);
}

// With hostNetwork it is its node's address and no more.
Party party_of_pod(const Json& pod) {
  Json identity = identity_of_pod(pod, Json());
  for (const Json& entry : json::list_of(json::find(pod, "status"), "podIPs"))
    identity["addresses"].push_back(json::str(entry, "ip"));
  Party party = party_of_identity(identity);
  if (json::boolean(pod, {"spec", "hostNetwork"})) party.kind = Party::Kind::kUnknown;
  return party;
}

std::string name_of_party(const Party& party) { return api::make_key(party.ns, party.name); }

class Inquiry {
 public:
  explicit Inquiry(client::Client& client) : client_(client) {
    for (const api::ObjectPtr& node : client.list(api::kNodes).value_or(api::List()).items)
      nodes_.push_back(party_of_node(node->json(), {}));
  }

  Result<Party> find(const std::string& word, const std::string& ns) {
    if (word == "@dns") {
      const auto service = client_.get(api::kServices, "kube-system", "kube-dns");
      const auto address = IpAddress::parse(service ? json::str((*service)->json(), {"spec", "clusterIP"}) : "");
      return dns_party({address.value_or(IpAddress::v4(0))});
    }
    if (word == "@ingress") return ingress_party({});
    const auto address = IpAddress::parse(word);
    if (!address) {
      const auto [space, name] = api::split_key(word);
      return party_of_pod(TRY(client_.get(api::kPods, space.empty() ? ns : space, name))->json());
    }
    Party party{Party::Kind::kUnknown, "", word};
    api::Options with_it;
    with_it.field_selector = "spec.hostNetwork=false,status.podIP=" + address->str();
    for (const api::ObjectPtr& pod : client_.list(api::kPods, "", with_it).value_or(api::List()).items)
      if (!api::is_pod_terminal(pod->json())) party = party_of_pod(pod->json());
    party.addresses = {*address};
    return party;
  }

  // What the user may not read is told, not guessed.
  Status read(const std::set<std::string>& names) {
    std::map<std::string, api::Labels> namespaces;
    std::set<std::string> mesh;
    TRY(read_policies(api::kAdminNetworkPolicies, Tier::kAdmin, ""));
    TRY(read_policies(api::kBaselineNetworkPolicies, Tier::kBaseline, ""));
    for (const std::string& ns : names) {
      if (ns.empty()) continue;
      TRY(read_policies(api::kNetworkPolicies, Tier::kNamespace, ns));
      const auto space = client_.get(api::kNamespaces, "", ns);
      namespaces[ns] = space ? (*space)->meta().labels.items() : api::Labels{{"kubernetes.io/metadata.name", ns}};
      if (space && api::mesh::has_label(**space)) TRY(read_mesh(ns, mesh));
      if (!space) notes_ += "Left out, as you may not read them: the labels of namespace " + ns + "\n";
    }
    if (client_.get(api::kServices, kCharterSpace, kCharterOff))
      notes_ += "Skerry enforces none of this: the server has disable-network-policy\n";
    put_in_order(policies_);
    directory_.emplace(Directory::Parties(), std::move(namespaces), std::vector<IpRange>());
    directory_->set_mesh(std::move(mesh));
    return {};
  }

  // What the one who begins says, and what the other.
  std::array<Verdict, 2> verdicts(const Party& from, const Party& to, Port port) const {
    if (name_of_party(from) == name_of_party(to)) return {Verdict{true, "itself"}, Verdict{true, "itself"}};
    IpAddress source = from.addresses.empty() ? IpAddress() : from.addresses[0], target;
    for (auto one = to.addresses.rbegin(); one != to.addresses.rend(); ++one) {
      if (!source) target = *one;
      for (const IpAddress& other : from.addresses)
        if (other.bits() == one->bits()) source = other, target = *one;
    }
    // One who has none yet is in no block but "everybody".
    for (IpAddress* address : {&source, &target})
      if (!*address) *address = IpAddress::v4(0);
    const Party *sending = node_at(source), *receiving = node_at(target);
    return {judge(from, kOut, receiving ? *receiving : to, target, port, policies_, *directory_),
            sending && sending->name == to.node
                ? Verdict{true, "it comes from the pod's own node"}
                : judge(to, kIn, sending ? ingress_party({}) : from, source, port, policies_, *directory_)};
  }

  bool is_in_mesh(const Party& party) const { return directory_->is_in_mesh(party); }
  const std::string& notes() const { return notes_; }

 private:
  const Party* node_at(const IpAddress& address) const {
    for (const Party& node : nodes_)
      if (std::ranges::count(node.addresses, address) > 0) return &node;
    return nullptr;
  }

  Status read_policies(const api::Gvr& gvr, Tier tier, const std::string& ns) {
    const Result<api::List> list = client_.list(gvr, ns);
    if (list) {
      for (const api::ObjectPtr& object : list->items)
        policies_.push_back(&read_.emplace_back(read_policy(tier, object->json())));
    } else if (list.error().is(Reason::kForbidden)) {
      notes_ += "Left out, as you may not read them: " + gvr.resource + (ns.empty() ? "" : " in " + ns) + "\n";
    } else if (!list.error().is(Reason::kNotFound)) {
      return list.error();
    }
    return {};
  }

  Status read_mesh(const std::string& ns, std::set<std::string>& mesh) {
    const auto identity = client_.get(api::kNetworkIdentities, "", api::mesh::identity_name(ns));
    if (identity) {
      mesh.insert(ns);
      for (Policy& policy : read_mesh_policies(**identity)) policies_.push_back(&read_.emplace_back(std::move(policy)));
    } else if (identity.error().is(Reason::kForbidden)) {
      notes_ += "Left out, as you may not read networkidentities: the mesh's policies for " + ns + "\n";
    } else if (!identity.error().is(Reason::kNotFound)) {
      return identity.error();
    }
    return {};
  }

  client::Client& client_;
  std::vector<Party> nodes_;
  std::list<Policy> read_;
  Policies policies_;
  std::optional<Directory> directory_;
  std::string notes_;
};

// Tenants write parts of it.
std::string printable(std::string text) {
  for (char& c : text)
    if (c != '\n' && static_cast<unsigned char>(c) < ' ') c = ' ';
  return text;
}

}  // namespace

Result<Explanation> explain_connection(client::Client& client, const std::string& ns, const std::string& from,
                                       const std::string& to, const std::string& port) {
  const Port number = TRY(port_in(port));
  Inquiry inquiry(client);
  const Party source = TRY(inquiry.find(from, ns));
  const Party target = TRY(inquiry.find(to, ns));
  std::set<std::string> namespaces{source.ns, target.ns};
  TRY(inquiry.read(namespaces));
  const auto verdicts = inquiry.verdicts(source, target, number);
  const auto word = [](bool allowed) { return std::string(allowed ? "allowed" : "denied"); };
  const bool allowed = verdicts[0].allowed && verdicts[1].allowed;
  std::string text = word(allowed) + ": " + name_of_party(source) + " -> " + name_of_party(target) + " " + port + "\n";
  text += "  out of " + name_of_party(source) + ": " + word(verdicts[0].allowed) + ": " + verdicts[0].why + "\n";
  text += "  into " + name_of_party(target) + ": " + word(verdicts[1].allowed) + ": " + verdicts[1].why + "\n";
  if (source.kind == Party::Kind::kIngress && !allowed && !inquiry.is_in_mesh(target))
    text += "The ingress of the pod's own node, " + target.node + ", reaches it all the same\n";
  return Explanation{printable(text + inquiry.notes()), allowed};
}

Result<Explanation> explain_namespace(client::Client& client, const std::string& ns, const std::string& port) {
  const Port number = TRY(port_in(port));
  const api::List list = TRY(client.list(api::kPods, ns));
  std::vector<Party> pods;
  for (const api::ObjectPtr& pod : list.items)
    if (const Json value = pod->json(); !api::is_pod_terminal(value)) pods.push_back(party_of_pod(value));
  Inquiry inquiry(client);
  TRY(inquiry.read({ns}));
  const auto cell = [](std::string text) { return text.insert(0, 4 - std::min<size_t>(3, text.size()), ' '); };
  std::string text = cell(" ");
  for (size_t i = 0; i < pods.size(); ++i) text += cell(std::to_string(i + 1));
  for (size_t i = 0; i < pods.size(); ++i) {
    text += "\n" + cell(std::to_string(i + 1));
    for (const Party& to : pods) {
      const auto verdicts = inquiry.verdicts(pods[i], to, number);
      text += cell(!verdicts[0].allowed ? "o" : !verdicts[1].allowed ? "i" : "+");
    }
    text += "  " + pods[i].name;
  }
  text += "\nFrom each row to each column, port " + port + ". +: allowed; o: denied on the way out; i: on the way in\n";
  return Explanation{text + inquiry.notes()};
}

}  // namespace skerry::policy
