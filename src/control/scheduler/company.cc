// Affinity and anti-affinity between pods: what the new one asks for, and what those that are there ask of it.
#include <algorithm>

#include "control/scheduler/plugins.h"

namespace skerry::scheduler {
namespace {

// Terms with the same topology key share one tally.
class TermTallies {
 public:
  explicit TermTallies(const Books& books) : books_(books) {}

  Tally& of(const AffinityTerm& term) {
    const auto [it, fresh] = places_.try_emplace(term.topology_key, tallies_.size());
    if (fresh) tallies_.emplace_back(books_, term.topology_key);
    return tallies_[it->second];
  }
  const std::vector<Tally>& all() const { return tallies_; }
  int64_t sum_at(const NodeInfo& info) const {
    int64_t sum = 0;
    for (const Tally& tally : tallies_) sum += tally.at(info);
    return sum;
  }

 private:
  const Books& books_;
  std::map<std::string, size_t> places_;
  std::vector<Tally> tallies_;
};

class CompanyFilter final : public Filter {
 public:
  explicit CompanyFilter(const Attempt& attempt)
      : pod_(attempt.pod),
        books_(attempt.books),
        wanted_(books_),
        refused_(books_),
        refusing_(books_),
        wants_its_like_(is_wanted(pod_)) {
    const Company& company = *pod_.shape->company;
    for (const AffinityTerm& term : company.wanted) wanted_.of(term);
    if (!company.wanted.empty())
      books_.cohorts_selected_by(company.wanted[0], [&](auto& other, auto& where) { count_wanted(other, where); });
    for (const AffinityTerm& term : company.refused)
      books_.cohorts_selected_by(term, [&](auto&, auto& where) { refused_.of(term).add(where); });
    books_.cohorts_minding_company([&](auto& other, auto& where) { count_refusing(other, where); });
  }

  Fit check(const NodeInfo& info, Objections* why) override {
    for (const Tally& tally : wanted_.all())
      if (!tally.covers(info) || (tally.at(info) == 0 && !is_first_of_its_like()))
        return objection(Fit::kNever, why, "node(s) didn't match pod affinity rules");
    if (refused_.sum_at(info) > 0) return objection(Fit::kNotNow, why, "node(s) didn't match pod anti-affinity rules");
    if (refusing_.sum_at(info) > 0)
      return objection(Fit::kNotNow, why, "node(s) didn't satisfy existing pods anti-affinity rules");
    return Fit::kYes;
  }

  void suppose(const PodView& other, const NodeInfo& info, int change) override {
    const Presences where = {{&info, change}};
    count_wanted(other, where);
    count_refusing(other, where);
    for (const AffinityTerm& term : pod_.shape->company->refused)
      if (books_.selects(term, other)) refused_.of(term).add(where);
  }

 private:
  // Only a pod that all terms select counts.
  bool is_wanted(const PodView& other) const {
    const auto& terms = pod_.shape->company->wanted;
    return std::all_of(terms.begin(), terms.end(), [&](auto& term) { return books_.selects(term, other); });
  }
  // Then it may go anywhere.
  bool is_first_of_its_like() const {
    const auto& tallies = wanted_.all();
    return wants_its_like_ &&
           std::all_of(tallies.begin(), tallies.end(), [](auto& tally) { return tally.total() == 0; });
  }
  void count_wanted(const PodView& other, const Presences& where) {
    if (!is_wanted(other)) return;
    for (const AffinityTerm& term : pod_.shape->company->wanted) wanted_.of(term).add(where);
  }
  void count_refusing(const PodView& other, const Presences& where) {
    for (const AffinityTerm& term : other.shape->company->refused)
      if (books_.selects(term, pod_)) refusing_.of(term).add(where);
  }

  const PodView& pod_;
  const Books& books_;
  TermTallies wanted_, refused_, refusing_;
  const bool wants_its_like_;
};

}  // namespace

FilterPtr company_filter(const Attempt& attempt) { return std::make_unique<CompanyFilter>(attempt); }

Scores company_scores(const Attempt& attempt, const Nodes& nodes) {
  const Books& books = attempt.books;
  const auto& preferred = attempt.pod.shape->company->preferred;
  if (preferred.empty() && attempt.profile.ignores_preferences_of_others) return {};
  TermTallies liking(books);
  for (const AffinityTerm& term : preferred)
    books.cohorts_selected_by(term, [&](auto&, auto& where) { liking.of(term).add(where, term.weight); });
  books.cohorts_minding_company([&](const PodView& other, const Presences& where) {
    for (const AffinityTerm& term : other.shape->company->wanted)
      if (books.selects(term, attempt.pod)) liking.of(term).add(where, attempt.profile.hard_affinity_weight);
    for (const AffinityTerm& term : other.shape->company->preferred)
      if (books.selects(term, attempt.pod)) liking.of(term).add(where, term.weight);
  });
  if (liking.all().empty()) return {};
  Scores scores(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i) scores[i] = static_cast<double>(liking.sum_at(*nodes[i]));
  const auto [worst, best] = std::minmax_element(scores.begin(), scores.end());
  if (*worst == *best) return {};
  const double least = *worst, step = 100 / (*best - least);
  for (double& score : scores) score = (score - least) * step;
  return scores;
}

}  // namespace skerry::scheduler
