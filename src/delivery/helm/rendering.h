// Rendering: the state of one Chart::render(), as its functions see it. One thread. Internal.
#pragma once

#include <set>

#include "delivery/helm/loaded.h"
#include "lib/base/regex_groups.h"

namespace skerry::helm {

inline constexpr uint64_t kStepsOfAKey = kMaxSteps / 50, kStepsOfARandomNumber = 20;

class Rendering final : public output::go_template::Host {
 public:
  Rendering(const Chart::Loaded& loaded, const Release& of, MissingKey missing = MissingKey::kZero)
      : Host(missing, kMaxSteps, kMaxBytes), chart(loaded), release(of) {}

  Template find_template(const std::string& name) const override;
  Result<std::string> run_file(const Program& file, const Value& data);
  Result<std::string> run_text(const std::string& text, const Value& data);  // tpl

  Result<const GroupedRegex*> pattern(const std::string& expression);
  WallTime now();
  // Each file has numbers of its own for each purpose: a password stays when something else is switched on.
  Result<Random*> random(const std::string& purpose);
  // From here on the file has other numbers. It may now skip the passwords that it has found, and a new one must not
  // become what one of them is.
  void note_found(const Json& object);

  const Chart::Loaded& chart;
  const Release& release;
  std::set<const Part*> disabled;
  Rendered result;

 private:
  Result<std::string> run(const Program& program, const Value& data);

  std::string file_, found_;
  std::map<std::string, Program> texts_;
  std::vector<const Program*> running_texts_;  // what they define holds while they run
  std::map<std::string, GroupedRegex> patterns_;
  std::string seed_;
  std::map<std::string, StableRandom> streams_;
};

inline Rendering& rendering(const Call& call) { return static_cast<Rendering&>(call.host); }

inline bool pay_for_search(Heap& heap, const Regex& regex, uint64_t bytes) {
  return heap.work(2 + (bytes + 1) * regex.steps() / 32);
}

Value capabilities_value(Rendering& rendering);  // .Capabilities
std::string kube_version_of(const Release& release);

}  // namespace skerry::helm
