#include "delivery/helm/rendering.h"

#include "lib/crypto/primitives.h"

namespace skerry::helm {

Template Rendering::find_template(const std::string& name) const {
  for (auto text = running_texts_.rbegin(); text != running_texts_.rend(); ++text)
    if (const auto it = (*text)->templates.find(name); it != (*text)->templates.end())
      return {it->first, *text, it->second.get()};
  const auto same = chart.named.find(name);
  if (same == chart.named.end()) return {};
  for (auto it = same->second.rbegin(); it != same->second.rend(); ++it)
    if (!disabled.contains(it->first)) return it->second;
  return {};
}

Result<std::string> Rendering::run(const Program& program, const Value& data) {
  std::string out;
  TRY(execute(*this, {program.name, &program, program.root.get()}, data, out));
  if (!heap.spend(out.size())) return over_budget();  // for the copy
  return replace_all(heap, out, "<no value>", "");
}

Result<std::string> Rendering::run_file(const Program& file, const Value& data) {
  file_ = file.name;
  found_.clear();
  return run(file, data);
}

Result<std::string> Rendering::run_text(const std::string& text, const Value& data) {
  if (text.find("{{") == std::string::npos) return replace_all(heap, text, "<no value>", "");
  Program& program = texts_[text];
  if (!program.root) program = TRY(parse_template(heap, text, "tpl"));
  running_texts_.push_back(&program);
  auto out = run(program, data);
  running_texts_.pop_back();
  return out;
}

Result<const GroupedRegex*> Rendering::pattern(const std::string& expression) {
  if (const auto known = patterns_.find(expression); known != patterns_.end()) return &known->second;
  auto compiled = GroupedRegex::compile(expression);
  if (!heap.work(compiled ? 200 : 10'000) ||
      !heap.spend(expression.size() + (compiled ? 64 * compiled->regex.size() : 0)))
    return over_budget();
  if (!compiled) return compiled.error();
  return &(patterns_[expression] = std::move(*compiled));
}

WallTime Rendering::now() {
  result.used_time = true;
  return release.now;
}

void Rendering::note_found(const Json& object) {
  found_ = crypt::hmac_sha256(found_, json::dump(json::find(object, "data")));
}

Result<Random*> Rendering::random(const std::string& purpose) {
  if (release.random == nullptr) return chart_error("there are no random numbers here");
  if (!std::exchange(result.used_random, true)) seed_ = release.random->bytes(32);
  heap.work(10 * kStepsOfARandomNumber);
  const std::string secret = crypt::hmac_sha256(seed_, file_ + '\0' + found_ + purpose);
  return &streams_.try_emplace(secret, secret).first->second;
}

}  // namespace skerry::helm
