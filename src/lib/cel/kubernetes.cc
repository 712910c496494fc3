// Functions of quantities, versions and named formats.
#include <algorithm>
#include <charconv>

#include "lib/base/names.h"
#include "lib/base/strings.h"
#include "lib/cel/library.h"
#include "lib/cel/time.h"
#include "lib/cel/url.h"
#include "lib/json/quantity.h"

namespace skerry::cel {
namespace kubernetes {
namespace {

using json::Quantity;

const Type* quantity_type() {
  static const TypeRef type = opaque("kubernetes.Quantity");
  return type.get();
}
const Type* semver_type() {
  static const TypeRef type = opaque("kubernetes.Semver");
  return type.get();
}
const Type* format_type() {
  static const TypeRef type = opaque("kubernetes.NamedFormat");
  return type.get();
}

struct Amount final : Opaque {
  explicit Amount(const Quantity& q) : quantity(q) {}
  bool equals(const Opaque& o) const override { return quantity == static_cast<const Amount&>(o).quantity; }
  Quantity quantity;
};

Value made(Evaluation& e, const Quantity& q) { return Value::opaque(e.make<Amount>(q), quantity_type()); }
const Quantity& amount(const Value& v) { return v.opaque<Amount>().quantity; }

Value quantity(Evaluation& e, const Value* a) {
  auto parsed = Quantity::parse(a[0].text());
  return parsed ? made(e, *parsed) : e.error(parsed.error().message);
}
// Larger ones were capped, so their true number is not known.
bool is_integer(const Quantity& q) {
  int64_t units = q.value();
  return units != INT64_MAX && units != -INT64_MAX && Quantity::units(units) == q;
}
int sign(auto order) { return order < 0 ? -1 : order > 0 ? 1 : 0; }

// A version as semver.org has it. The parts behind the numbers are views of the text.
struct Version final : Opaque {
  uint64_t numbers[3] = {0, 0, 0};
  std::string_view before;  // "alpha.1"

  bool equals(const Opaque& o) const override { return compare(static_cast<const Version&>(o)) == 0; }
  int compare(const Version& o) const {
    for (size_t i = 0; i < 3; ++i)
      if (numbers[i] != o.numbers[i]) return numbers[i] < o.numbers[i] ? -1 : 1;
    if (before.empty() || o.before.empty()) return before.empty() == o.before.empty() ? 0 : before.empty() ? 1 : -1;
    auto mine = split(before, '.'), others = split(o.before, '.');
    for (size_t i = 0; i < std::min(mine.size(), others.size()); ++i) {
      if (mine[i] == others[i]) continue;
      bool a = is_number(mine[i]), b = is_number(others[i]);
      if (a != b) return a ? -1 : 1;
      if (a && mine[i].size() != others[i].size()) return mine[i].size() < others[i].size() ? -1 : 1;
      return mine[i] < others[i] ? -1 : 1;
    }
    return sign(static_cast<int64_t>(mine.size()) - static_cast<int64_t>(others.size()));
  }
  static bool is_number(std::string_view text) {
    return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
  }
};

// Null, and why.
const Version* parse_version(Evaluation& e, std::string_view text, std::string& why) {
  auto fail = [&](std::string what) {
    why = std::move(what);
    return nullptr;
  };
  if (text.empty()) return fail("Version string empty");
  constexpr const char* kParts[] = {"major", "minor", "patch"};
  auto* out = e.make<Version>();
  std::string_view rest = text;
  for (size_t i = 0; i < 3; ++i) {
    size_t end = std::min(rest.find_first_of(i < 2 ? "." : "-+"), rest.size());
    if (i < 2 && end == rest.size()) return fail("No Major.Minor.Patch elements found");
    std::string_view number = rest.substr(0, end);
    if (!Version::is_number(number))
      return fail("Invalid character(s) found in " + std::string(kParts[i]) + " number \"" + std::string(number) +
                  "\"");
    if (number.size() > 1 && number[0] == '0')
      return fail(std::string(i == 0   ? "Major"
                              : i == 1 ? "Minor"
                                       : "Patch") +
                  " number must not contain leading zeroes \"" + std::string(number) + "\"");
    if (std::from_chars(number.data(), number.data() + number.size(), out->numbers[i]).ec != std::errc())
      return fail("value out of range: \"" + std::string(number) + "\"");
    rest.remove_prefix(i < 2 ? end + 1 : end);
  }
  std::string_view build;
  if (size_t plus = rest.find('+'); plus != std::string_view::npos) {
    build = rest.substr(plus);
    rest = rest.substr(0, plus);
  }
  for (std::string_view part : {rest, build}) {
    if (part.empty()) continue;
    bool before = part[0] == '-';
    for (std::string_view id : split(part.substr(1), '.')) {
      if (id.empty()) return fail(before ? "Prerelease is empty" : "Build meta data is empty");
      for (char c : id)
        if (!((c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '-'))
          return fail("Invalid character(s) found in " + std::string(before ? "prerelease" : "build meta data") +
                      " \"" + std::string(id) + "\"");
      if (before && id.size() > 1 && id[0] == '0' && Version::is_number(id))
        return fail("Numeric PreRelease version must not contain leading zeroes \"" + std::string(id) + "\"");
    }
  }
  if (!rest.empty()) out->before = e.copy(rest.substr(1));
  return out;
}

// "v1.0" is 1.0.0 then, and "01.1" too.
std::string normalized(std::string_view text, std::string& why) {
  if (text.starts_with('v')) text.remove_prefix(1);
  std::vector<std::string> parts;
  for (size_t i = 0; i < 3; ++i) {
    size_t end = i < 2 ? text.find('.') : std::string_view::npos;
    std::string part(text.substr(0, end));
    while (part.size() > 1 && part[0] == '0' && part[1] >= '0' && part[1] <= '9') part.erase(0, 1);
    parts.push_back(part);
    if (end == std::string_view::npos) break;
    text.remove_prefix(end + 1);
  }
  if (parts.size() < 3 && parts.back().find_first_of("+-") != std::string::npos)
    why = "short version cannot contain PreRelease/Build meta data";
  parts.resize(3, "0");
  return join(parts, ".");
}

Value semver(Evaluation& e, const Value* a, bool lenient) {
  std::string why, text(a[0].text());
  if (lenient) text = normalized(text, why);
  const Version* out = why.empty() ? parse_version(e, text, why) : nullptr;
  return out != nullptr ? Value::opaque(out, semver_type()) : e.error(why);
}
const Version& version(const Value& v) { return v.opaque<Version>(); }

// ---- formats ----

// Generated names end in a sign that comes later: "my-" may become "my-x".
template <std::string (*problem)(std::string_view)>
std::string of_prefix(std::string_view name) {
  std::string masked(name);
  if (masked.size() > 1 && masked.back() == '-') masked.back() = 'a';
  return problem(masked);
}

std::string uri_problem(std::string_view text) {
  std::string why;
  parse_url(text, why);
  return why;
}
std::string uuid_problem(std::string_view text) {
  size_t hex = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '-' && (hex == 8 || hex == 12 || hex == 16 || hex == 20) && i > 0 && text[i - 1] != '-') continue;
    char c = text[i] | 0x20;
    if (!((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'))) return "does not match the UUID format";
    ++hex;
  }
  return hex == 32 ? "" : "does not match the UUID format";
}
std::string byte_problem(std::string_view text) {
  bool ok = !text.empty() && text.size() % 4 == 0 && base64_decode(text);
  return ok ? "" : "invalid base64";
}
bool is_time(std::string_view text) {
  Evaluation e;
  return !parse_timestamp(e, text).is_error();
}
std::string date_problem(std::string_view text) { return text.size() == 10 && is_time(text) ? "" : "invalid date"; }
std::string datetime_problem(std::string_view text) {
  return text.size() > 10 && is_time(text) ? "" : "invalid datetime";
}

struct Format final : Opaque {
  Format(const char* n, std::string (*p)(std::string_view)) : name(n), problem(p) {}
  bool equals(const Opaque& o) const override { return this == &o; }
  const char* name;
  std::string (*problem)(std::string_view);
};
const Format kFormats[] = {
    {"dns1123Label", dns_label_problem},
    {"dns1123Subdomain", dns_subdomain_problem},
    {"dns1035Label", dns1035_problem},
    {"qualifiedName", qualified_name_problem},
    {"dns1123LabelPrefix", of_prefix<dns_label_problem>},
    {"dns1123SubdomainPrefix", of_prefix<dns_subdomain_problem>},
    {"dns1035LabelPrefix", of_prefix<dns1035_problem>},
    {"labelValue", label_value_problem},
    {"uri", uri_problem},
    {"uuid", uuid_problem},
    {"byte", byte_problem},
    {"date", date_problem},
    {"datetime", datetime_problem},
};

template <size_t index>
Value get_format(Evaluation&, const Value*) {
  return Value::opaque(&kFormats[index], format_type());
}

Value named(Evaluation& e, const Value* a) {
  for (const Format& f : kFormats)
    if (a[0].text() == f.name) return Value::optional(e.make<Value>(Value::opaque(&f, format_type())));
  return Value::optional(nullptr);
}

Value validate(Evaluation& e, const Value* a) {
  e.spend(a[1].size());
  std::string problem = a[0].opaque<Format>().problem(a[1].text());
  if (problem.empty()) return Value::optional(nullptr);
  Value lines = Value::list(e, 1);
  for (std::string_view line : split(problem, '\n')) lines = lines.append(e, e.string(line));
  return Value::optional(e.make<Value>(lines));
}

const Function kFunctions[] = {
    {"quantity", "(string) kubernetes.Quantity", Cost::kFirst, quantity},
    {"isQuantity", "(string) bool", Cost::kFirst,
     [](Evaluation&, const Value* a) { return Value::boolean(Quantity::parse(a[0].text()).has_value()); }},
    {"sign", "(kubernetes.Quantity) int", Cost::kOne,
     [](Evaluation&, const Value* a) {
       const Quantity& q = amount(a[0]);
       return Value::integer(q.is_zero() ? 0 : q.negative() ? -1 : 1);
     }},
    {"isGreaterThan", "kubernetes.Quantity.(kubernetes.Quantity) bool", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::boolean(amount(a[0]) > amount(a[1])); }},
    {"isLessThan", "kubernetes.Quantity.(kubernetes.Quantity) bool", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::boolean(amount(a[0]) < amount(a[1])); }},
    {"compareTo", "kubernetes.Quantity.(kubernetes.Quantity) int", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::integer(sign(amount(a[0]) <=> amount(a[1]))); }},
    {"asApproximateFloat", "kubernetes.Quantity.() double", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::real(amount(a[0]).as_double()); }},
    {"isInteger", "kubernetes.Quantity.() bool", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::boolean(is_integer(amount(a[0]))); }},
    {"asInteger", "kubernetes.Quantity.() int", Cost::kOne,
     [](Evaluation&, const Value* a) {
       if (!is_integer(amount(a[0]))) return Value::error("cannot convert value to integer");
       return Value::integer(amount(a[0]).value());
     }},
    {"add", "kubernetes.Quantity.(kubernetes.Quantity) kubernetes.Quantity", Cost::kOne,
     [](Evaluation& e, const Value* a) { return made(e, amount(a[0]) + amount(a[1])); }},
    {"add", "kubernetes.Quantity.(int) kubernetes.Quantity", Cost::kOne,
     [](Evaluation& e, const Value* a) { return made(e, amount(a[0]) + Quantity::units(a[1].integer())); }},
    {"sub", "kubernetes.Quantity.(kubernetes.Quantity) kubernetes.Quantity", Cost::kOne,
     [](Evaluation& e, const Value* a) { return made(e, amount(a[0]) - amount(a[1])); }},
    {"sub", "kubernetes.Quantity.(int) kubernetes.Quantity", Cost::kOne,
     [](Evaluation& e, const Value* a) { return made(e, amount(a[0]) - Quantity::units(a[1].integer())); }},

    {"semver", "(string) kubernetes.Semver", Cost::kFirst,
     [](Evaluation& e, const Value* a) { return semver(e, a, false); }},
    {"semver", "(string, bool) kubernetes.Semver", Cost::kFirst,
     [](Evaluation& e, const Value* a) { return semver(e, a, a[1].is_true()); }},
    {"isSemver", "(string) bool", Cost::kFirst,
     [](Evaluation& e, const Value* a) { return Value::boolean(!semver(e, a, false).is_error()); }},
    {"isSemver", "(string, bool) bool", Cost::kFirst,
     [](Evaluation& e, const Value* a) { return Value::boolean(!semver(e, a, a[1].is_true()).is_error()); }},
    {"isGreaterThan", "kubernetes.Semver.(kubernetes.Semver) bool", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::boolean(version(a[0]).compare(version(a[1])) > 0); }},
    {"isLessThan", "kubernetes.Semver.(kubernetes.Semver) bool", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::boolean(version(a[0]).compare(version(a[1])) < 0); }},
    {"compareTo", "kubernetes.Semver.(kubernetes.Semver) int", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::integer(version(a[0]).compare(version(a[1]))); }},
    {"major", "kubernetes.Semver.() int", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::integer(static_cast<int64_t>(version(a[0]).numbers[0])); }},
    {"minor", "kubernetes.Semver.() int", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::integer(static_cast<int64_t>(version(a[0]).numbers[1])); }},
    {"patch", "kubernetes.Semver.() int", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::integer(static_cast<int64_t>(version(a[0]).numbers[2])); }},

    {"format.named", "(string) optional<kubernetes.NamedFormat>", Cost::kOne, named},
    {"validate", "kubernetes.NamedFormat.(string) optional<list<string>>", Cost::kValidate, validate},
    {"format.dns1123Label", "() kubernetes.NamedFormat", Cost::kOne, get_format<0>},
    {"format.dns1123Subdomain", "() kubernetes.NamedFormat", Cost::kOne, get_format<1>},
    {"format.dns1035Label", "() kubernetes.NamedFormat", Cost::kOne, get_format<2>},
    {"format.qualifiedName", "() kubernetes.NamedFormat", Cost::kOne, get_format<3>},
    {"format.dns1123LabelPrefix", "() kubernetes.NamedFormat", Cost::kOne, get_format<4>},
    {"format.dns1123SubdomainPrefix", "() kubernetes.NamedFormat", Cost::kOne, get_format<5>},
    {"format.dns1035LabelPrefix", "() kubernetes.NamedFormat", Cost::kOne, get_format<6>},
    {"format.labelValue", "() kubernetes.NamedFormat", Cost::kOne, get_format<7>},
    {"format.uri", "() kubernetes.NamedFormat", Cost::kOne, get_format<8>},
    {"format.uuid", "() kubernetes.NamedFormat", Cost::kOne, get_format<9>},
    {"format.byte", "() kubernetes.NamedFormat", Cost::kOne, get_format<10>},
    {"format.date", "() kubernetes.NamedFormat", Cost::kOne, get_format<11>},
    {"format.datetime", "() kubernetes.NamedFormat", Cost::kOne, get_format<12>},
};

}  // namespace
}  // namespace kubernetes

std::span<const Function> kubernetes_functions() { return kubernetes::kFunctions; }

}  // namespace skerry::cel
