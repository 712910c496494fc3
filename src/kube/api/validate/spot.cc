#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr size_t kEnoughWarnings = 24;  // leaves room for those of what is not honoured

std::string_view take_word(std::string_view& words, char separator) {
  const std::string_view word = words.substr(0, words.find(separator));
  words.remove_prefix(std::min(words.size(), word.size() + 1));
  return word;
}

}  // namespace

bool is_among(std::string_view word, std::string_view words) {
  while (!words.empty())
    if (take_word(words, ' ') == word) return true;
  return false;
}

Spot Spot::operator[](const char* keys) const& {
  Spot below(errors_, path_.member(keys), value_);
  for (std::string_view rest = below.name(); !rest.empty() && below;)
    below.value_ = &json::find(*below.value_, take_word(rest, '.'));
  return below;
}

Spot Spot::member(std::string_view name) const& { return {errors_, path_.member(name), &json::find(*value_, name)}; }

Spot Spot::key(std::string_view name) const& { return {errors_, path_.key(name), &json::find(*value_, name)}; }

Spot Spot::at(size_t i) const& {
  static const Json kMissing;
  return {errors_, path_.at(i), value_->is_array() && i < size() ? &(*value_)[i] : &kMissing};
}

Spot::Iterator Spot::begin() const {
  if (!value_->is_object()) return {this, 0, {}};
  return {this, 0, value_->get_ref<const Json::object_t&>().begin()};
}

Spot Spot::Iterator::operator*() const {
  if (!parent->value_->is_object()) return parent->at(position);
  return {parent->errors_, parent->path_.key(entry->first), &entry->second};
}

void Spot::Iterator::operator++() {
  ++position;
  if (parent->value_->is_object()) ++entry;
}

bool Spot::empty() const { return value_->is_string() ? text().empty() : value_->empty(); }

size_t Spot::size() const { return value_->is_structured() ? value_->size() : 0; }

const std::string& Spot::text() const {
  static const std::string kNoText;
  return value_->is_string() ? value_->get_ref<const std::string&>() : kNoText;
}

int64_t Spot::number() const { return value_->is_number_integer() ? value_->get<int64_t>() : 0; }

bool Spot::is_true() const { return value_->is_boolean() && value_->get<bool>(); }

bool Spot::is_false() const { return value_->is_boolean() && !value_->get<bool>(); }

Texts Spot::texts(const char* key) const {
  Texts all;
  for (const Spot& item : *this) all.insert(key == nullptr ? item.text() : item[key].text());
  return all;
}

Positions Spot::positions(const char* key) const {
  Positions all;
  for (const Spot& item : *this) all[item[key].text()] = item.position();
  return all;
}

void Spot::required(std::string_view detail) const { errors_->required(path(), detail); }

void Spot::forbidden(std::string_view detail) const { errors_->forbidden(path(), detail); }

void Spot::invalid(std::string_view detail) const { errors_->invalid(path(), *value_, detail); }

void Spot::invalid_text(std::string_view shown, std::string_view detail) const {
  errors_->invalid(path(), shown, detail);
}

void Spot::invalid_number(std::string_view detail) const { errors_->invalid(path(), number(), detail); }

void Spot::invalid_as_a_whole(std::string_view detail) const {
  errors_->add("FieldValueInvalid", path(), std::string("Invalid value: ").append(detail));
}

void Spot::unsupported(const char* words) const { errors_->not_supported(path(), text(), split(words, ' ')); }

void Spot::duplicate(std::string_view shown) const { errors_->duplicate(path(), shown); }

void Spot::duplicate() const { errors_->duplicate(path(), *value_); }

void Spot::not_found() const { errors_->not_found(path(), text()); }

bool Spot::takes_warnings() const { return errors_->empty() && errors_->warnings().size() < kEnoughWarnings; }

void Spot::warn(std::string_view text) const {
  if (!text.empty() && takes_warnings()) errors_->warn(path().append(": ").append(text));
}

bool Spot::need(std::string_view detail) const {
  if (!empty()) return true;
  required(detail);
  return false;
}

void Spot::need_all(const char* keys) const {
  for (std::string_view rest = keys; *this && !rest.empty();) member(take_word(rest, ' ')).need();
}

void Spot::forbid_all(const char* keys, std::string_view detail) const {
  for (std::string_view rest = keys; !rest.empty();)
    if (const Spot below = member(take_word(rest, ' '))) below.forbidden(detail);
}

bool Spot::check(Problem problem, std::string_view text) const {
  const std::string found = problem(text);
  if (!found.empty()) api::check(*errors_, path(), text, found);
  return found.empty();
}

void Spot::unique(Texts& seen) const {
  if (!seen.insert(text()).second) duplicate(text());
}

void Spot::unique_by(const char* key) const {
  Texts seen;
  for (const Spot& item : *this) item[key].told_at(item).unique(seen);
}

Spot Spot::at_most(size_t items) const {
  if (size() <= items) return *this;
  errors_->too_many(path(), size(), items);
  return at(size()).told_at(*this);
}

void Spot::immutable(const Spot& old) const {
  if (json() != old.json()) invalid("field is immutable");
}

void Spot::allow(Problem problem) const {
  if (*this) check(problem);
}

void Spot::one_of(const char* words) const {
  if (*this && !is(words)) unsupported(words);
}

void Spot::between(int64_t least, int64_t most) const {
  if (*this && (number() < least || number() > most))
    invalid("must be between " + std::to_string(least) + " and " + std::to_string(most) + ", inclusive");
}

void Spot::not_negative() const {
  if (number() < 0 || text().starts_with('-')) invalid("must be greater than or equal to 0");
}

void Spot::none_negative(const char* keys) const {
  for (std::string_view rest = keys; !rest.empty();) member(take_word(rest, ' ')).not_negative();
}

void Spot::at_least(int64_t least, std::string_view detail) const {
  if (*this && number() < least) invalid(detail);
}

void Spot::no_longer_than(size_t bytes) const {
  if (text().size() > bytes) errors_->too_long(path(), bytes);
}

void Spot::apply(void (*rule)(FieldErrors&, std::string_view, const Json&)) const {
  if (*this) rule(*errors_, path(), *value_);
}

void keep_fields(FieldErrors& errors, const Json& object, const Json& old, const char* keys) {
  const Spot now(errors, "", object), before(errors, "", old);
  for (std::string_view rest = keys; !rest.empty();) {
    const std::string key(take_word(rest, ' '));
    const Spot value = now[key.c_str()], was = before[key.c_str()];
    if (!value.empty() || !was.empty()) value.immutable(was);
  }
}

void tell_new_faults(FieldErrors& errors, const Json& object, const Json* old, void (*rules)(const Spot&)) {
  FieldErrors now, before;
  rules(Spot(now, "", object));
  if (old == nullptr || now.empty() || now.full()) return errors.add_all(now);
  rules(Spot(before, "", *old));
  std::set<std::string> known;
  for (const ErrorCause& cause : before.causes()) known.insert(cause.field + cause.message);
  for (const ErrorCause& cause : now.causes())
    if (!known.contains(cause.field + cause.message)) errors.add(cause.reason, cause.field, cause.message);
}

}  // namespace skerry::api
