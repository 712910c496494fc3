#include "net/policy/plan.h"

#include <map>
#include <set>

namespace skerry::policy {
namespace {

constexpr int64_t kWorkOfMatch = 3, kWorkOfSpan = 20, kWorkOfStretch = 100, kWorkOfPorts = 1000;

// Where the span of something with that number begins (+1) or ends (-1).
template <class Point>
struct Edge {
  Point at;
  size_t number;
  int change;
};

// Calls `visit(span, numbers)` for each piece of the line between two edges, while it says true.
template <class Point, class Visit>
void sweep(std::vector<Edge<Point>>& edges, Visit visit) {
  std::ranges::sort(edges, {}, &Edge<Point>::at);
  std::map<size_t, int> here;
  for (size_t i = 0; i + 1 < edges.size(); ++i) {
    if ((here[edges[i].number] += edges[i].change) == 0) here.erase(edges[i].number);
    if (edges[i].at != edges[i + 1].at && !visit(Span<Point>{edges[i].at, edges[i + 1].at}, here)) return;
  }
}

template <class Point>
void add_edges(const std::vector<Span<Point>>& spans, size_t number, std::vector<Edge<Point>>& edges) {
  for (const Span<Point>& span : spans) {
    edges.push_back({span.from, number, 1});
    edges.push_back({span.to, number, -1});
  }
}

int64_t work_of(const Choice& choice) {
  return kWorkOfMatch * std::ssize(choice.labels.requirements()) +
         kWorkOfMatch * std::ssize(choice.namespaces.requirements()) +
         kWorkOfMatch * static_cast<int64_t>(choice.source.size()) + 1;
}

// Makes the filters of one namespace.
class FilterMaker {
 public:
  FilterMaker(const Directory& directory, const Party& dns) : directory_(directory), dns_(dns) {}

  bool spend(int64_t work) { return (left_ -= work) >= 0; }

  Dependencies take_dependencies() {
    read_.work_left = left_;
    return std::move(read_);
  }

  // Null: the namespace has had its share.
  std::shared_ptr<const Filter> filter(const Party& pod, Direction direction, const Policies& about) {
    const Steps row(about, direction);
    if (!spend(std::ssize(row.steps))) return nullptr;
    const bool by_own_names = direction == kIn && std::ranges::any_of(row.steps, [](const Steps::Step& step) {
                                return step.rule && !step.rule->named_ports.empty();
                              });
    auto& made = made_[{direction, about, by_own_names ? pod.named_ports : decltype(pod.named_ports)()}];
    if (made) return made;
    Filter filter = flatten(row, clauses(row, pod, direction));
    if (direction == kOut)
      for (const Port port : {kTcp + 53, kUdp + 53})
        if (left_ >= 0 && std::ranges::any_of(dns_.addresses, [&](const IpAddress& address) {
              return judge(pod, kOut, dns_, address, port, about, directory_).allowed;
            }))
          filter.dns.push_back({port, port + 1});
    if (left_ >= 0) made = std::make_shared<Filter>(std::move(filter));
    return made;
  }

 private:
  // A step fits these ports of these addresses.
  struct Clause {
    size_t step;
    Addresses addresses;
    Ports ports;
  };

  struct Candidates {
    std::vector<const Directory::Parties*> lists;
    size_t looks;  // at parties and namespaces; one more party adds at most one
  };

  // The fewest among whom all are that it chooses.
  Candidates candidates(const Choice& choice) const {
    if (choice.of == Choice::Of::kSource) return {{&directory_.all()}, directory_.all().size()};
    const bool anywhere = choice.ns.empty() && choice.of == Choice::Of::kPods;
    const Directory::Parties* fewest = anywhere ? &directory_.all() : &directory_.in_namespace(choice.ns);
    for (const auto& needed : choice.labels.requirements())
      if (needed.op == api::LabelSelector::Op::kIn && needed.values.size() == 1)
        if (const auto& labelled = directory_.with_label(needed.key, needed.values[0]);
            labelled.size() < fewest->size())
          fewest = &labelled;
    Candidates one_list{{fewest}, fewest->size()};
    if (!anywhere || directory_.by_namespace().size() >= one_list.looks) return one_list;
    Candidates by_namespace{{}, 0};
    for (const auto& [ns, parties] : directory_.by_namespace()) {
      const bool matches = choice.namespaces.matches(directory_.labels_of(ns));
      if (matches) by_namespace.lists.push_back(&parties);
      by_namespace.looks += matches ? parties.size() : 1;
    }
    return by_namespace.looks < one_list.looks ? by_namespace : one_list;
  }

  const Addresses& peers_of(const Rule& rule) {
    const auto [entry, is_new] = peers_.try_emplace(&rule);
    Addresses& found = entry->second;
    if (!is_new) return found;
    if (rule.denies_strangers()) found = directory_.strangers();
    read_.on_strangers |= rule.denies_strangers();
    for (const Choice& choice : rule.peers) {
      const Addresses matched = choice.of == Choice::Of::kSource ? matched_by(choice) : Addresses();
      const Addresses& chosen = choice.of == Choice::Of::kAddresses ? choice.addresses
                                : choice.of == Choice::Of::kSource  ? matched
                                                                    : chosen_by(choice);
      if (!spend(kWorkOfSpan * (1 + std::ssize(chosen)))) break;
      found.insert(found.end(), chosen.begin(), chosen.end());
    }
    return found = merged(std::move(found));
  }

  // A pod that is not known yet may have an identity that the source excludes.
  Addresses matched_by(const Choice& choice) {
    const Addresses& chosen = chosen_by(choice);
    spend(kWorkOfSpan * (std::ssize(chosen) + std::ssize(choice.addresses)));
    if (!choice.source.matches_anonymous()) return without(chosen, without(chosen, choice.addresses));
    read_.on_strangers = true;
    spend(kWorkOfSpan * std::ssize(directory_.strangers()));
    return without(without(choice.addresses, chosen), directory_.strangers());
  }

  // Many rules choose the same.
  const Addresses& chosen_by(const Choice& choice) {
    const auto [entry, is_new] = chosen_.try_emplace(
        (choice.of == Choice::Of::kNodes ? "nodes " : "pods ") + choice.ns + " " + choice.namespaces.to_string() +
        "\n" + choice.labels.to_string() + (choice.of == Choice::Of::kSource ? "\n" + choice.source.to_string() : ""));
    Addresses& found = entry->second;
    if (!is_new) return found;
    read_.choices.push_back(&choice);
    read_.work_of_party += work_of(choice);
    const auto [lists, looks] = candidates(choice);
    if (!spend(work_of(choice) * static_cast<int64_t>(looks))) return found;
    for (const Directory::Parties* parties : lists)
      for (const Party* party : *parties)
        if (choice.chooses(*party, directory_)) directory_.add_addresses(*party, found);
    spend(kWorkOfMatch * std::ssize(found));
    return found = merged(std::move(found));
  }

  // Outward, a name means another port for each peer.
  void add_named_clauses(size_t step, const Rule& rule, std::vector<Clause>& clauses) {
    const Addresses& peers = peers_of(rule);
    read_.naming_ports.insert(&rule);
    read_.work_of_party += kWorkOfMatch * std::ssize(rule.named_ports);
    if (!spend(kWorkOfMatch * std::ssize(rule.named_ports) * std::ssize(directory_.all()))) return;
    std::map<Port, Addresses> by_port;
    for (const Party* party : directory_.all())
      for (const Span<Port>& port : rule.ports_by_name(*party))
        if (spend(kWorkOfMatch)) directory_.add_addresses(*party, by_port[port.from]);
    for (auto& [port, addresses] : by_port)
      if (spend(kWorkOfMatch * std::ssize(peers)))
        clauses.push_back({step, without(addresses, without(addresses, peers)), {{port, port + 1}}});
  }

  std::vector<Clause> clauses(const Steps& row, const Party& pod, Direction direction) {
    std::vector<Clause> all;
    for (size_t i = 0; i + 1 < row.steps.size() && left_ >= 0; ++i) {
      const Rule& rule = *row.steps[i].rule;
      Clause clause{i, peers_of(rule), direction == kIn ? rule.ports_by_name(pod) : Ports()};
      clause.ports.insert(clause.ports.end(), rule.ports.begin(), rule.ports.end());
      spend(kWorkOfSpan * std::ssize(clause.addresses) + kWorkOfMatch * std::ssize(rule.named_ports) +
            std::ssize(clause.ports));
      all.push_back(std::move(clause));
      if (direction == kOut && !rule.named_ports.empty()) add_named_clauses(i, rule, all);
    }
    all.push_back({row.steps.size() - 1, {all_addresses()}, {kAllPorts}});
    return all;
  }

  // What is open for an address to which these clauses apply.
  Ports open_ports(const Steps& row, const std::vector<Clause>& clauses, const std::vector<size_t>& numbers) {
    std::vector<Edge<Port>> edges;
    for (const size_t number : numbers)
      if (spend(kWorkOfSpan * std::ssize(clauses[number].ports)))
        add_edges(clauses[number].ports, clauses[number].step, edges);
    Ports open;
    if (left_ < 0) return open;
    sweep(edges, [&](const Span<Port>& span, const std::map<size_t, int>& steps) {
      if (row.deciding([&](size_t i) { return steps.lower_bound(i)->first; }).action != Action::kAllow) return true;
      if (!open.empty() && open.back().to == span.from) open.back().to = span.to;
      else open.push_back(span);
      return true;
    });
    return open;
  }

  Filter flatten(const Steps& row, const std::vector<Clause>& clauses) {
    Filter filter;
    std::vector<Edge<IpAddress>> edges;
    for (size_t i = 0; i < clauses.size() && left_ >= 0; ++i) add_edges(clauses[i].addresses, i, edges);
    constexpr size_t kShut = SIZE_MAX;
    std::map<std::vector<size_t>, size_t> by_clauses;
    std::map<Ports, size_t> by_ports{{Ports(), kShut}};
    sweep(edges, [&](const Span<IpAddress>& span, const std::map<size_t, int>& here) {
      std::vector<size_t> numbers;
      for (const auto& entry : here) numbers.push_back(entry.first);
      const auto [known, is_new] = by_clauses.try_emplace(numbers);
      if (is_new) {
        const auto [ports, are_new] = by_ports.try_emplace(open_ports(row, clauses, numbers), filter.open.size());
        if (are_new) filter.open.push_back(ports->first);
        if (are_new) spend(kWorkOfPorts + kWorkOfStretch * std::ssize(ports->first));
        known->second = ports->second;
      }
      auto& stretches = filter.stretches;
      if (!stretches.empty() && stretches.back().addresses.to == span.from && stretches.back().ports == known->second)
        stretches.back().addresses.to = span.to;
      else if (known->second != kShut && spend(kWorkOfStretch)) stretches.push_back({span, known->second});
      return spend(std::ssize(numbers));
    });
    return filter;
  }

  const Directory& directory_;
  const Party& dns_;
  int64_t left_ = kWorkOfNamespace;
  Dependencies read_;
  std::map<const Rule*, Addresses> peers_;
  std::map<std::string, Addresses> chosen_;
  std::map<std::tuple<Direction, Policies, std::multimap<std::string, Port>>, std::shared_ptr<const Filter>> made_;
};

}  // namespace

bool Filter::allows(const IpAddress& peer, Port port) const {
  return std::ranges::any_of(stretches, [&](const Stretch& stretch) {
    return stretch.addresses.contains(peer) && covers(open[stretch.ports], port);
  });
}

bool Dependencies::include(const Party& party, const Directory& directory) const {
  return on_strangers ||
         std::ranges::any_of(choices, [&](const Choice* choice) { return choice->chooses(party, directory); }) ||
         std::ranges::any_of(naming_ports, [&](const Rule* rule) { return !rule->ports_by_name(party).empty(); });
}

Subjects find_subjects(const std::vector<const Party*>& pods, const Policies& policies, const Directory& directory) {
  Subjects subjects;
  for (const Policy* policy : policies) subjects.work_of_pod += work_of(policy->subject);
  int64_t left = kWorkOfNamespace;
  for (const Party* pod : pods) {
    Subjects::Pod& entry = subjects.pods.emplace_back(Subjects::Pod{pod, {}});
    for (const Direction direction : {kIn, kOut}) {
      left -= subjects.work_of_pod;
      if (left >= 0) entry.about[direction] = policies_about(*pod, direction, policies, directory);
    }
  }
  return subjects;
}

NamespacePlan plan_namespace(const Subjects& subjects, const Directory& directory, const Party& dns) {
  const auto shut = std::make_shared<const Filter>();
  FilterMaker maker(directory, dns);
  std::vector<PodPlan> plan;
  for (const auto& [pod, about] : subjects.pods) {
    PodPlan& entry = plan.emplace_back(PodPlan{pod, {}});
    for (const Direction direction : {kIn, kOut}) {
      const bool affordable = maker.spend(subjects.work_of_pod);
      if (affordable && about[direction].empty()) continue;
      auto filter = affordable ? maker.filter(*pod, direction, about[direction]) : nullptr;
      entry.too_much |= !filter;
      entry.filters[direction] = filter ? filter : shut;
    }
  }
  return {std::move(plan), maker.take_dependencies()};
}

std::vector<PodPlan> make_plan(const std::vector<const Party*>& pods, const Policies& policies,
                               const Directory& directory, const Party& dns) {
  std::map<std::string, std::vector<const Party*>> namespaces;
  for (const Party* pod : pods) namespaces[pod->ns].push_back(pod);
  std::vector<PodPlan> plan;
  for (const auto& [ns, members] : namespaces) {
    Policies theirs;
    for (const Policy* policy : policies)
      if (policy->tier != Tier::kNamespace || policy->ns == ns) theirs.push_back(policy);
    const NamespacePlan part = plan_namespace(find_subjects(members, theirs, directory), directory, dns);
    plan.insert(plan.end(), part.pods.begin(), part.pods.end());
  }
  return plan;
}

}  // namespace skerry::policy
