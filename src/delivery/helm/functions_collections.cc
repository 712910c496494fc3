// Lists, dictionaries, defaults and types.
#include <algorithm>

#include "delivery/helm/functions.h"
#include "lib/gotemplate/go_number.h"

namespace skerry::helm {
namespace {

constexpr NamedType kListOfLists{.name = "[][]interface {}"};

std::string_view kind_name(const Value& given) {
  const Value& value = output::go_template::underlying(given);
  static constexpr std::string_view kNames[] = {"invalid", "invalid", "bool",  "int",
                                                "float64", "string",  "slice", "map"};
  if (value.type() != nullptr && value.type()->is_struct) return value.type()->name.starts_with('*') ? "ptr" : "struct";
  if (value.kind() == Value::Kind::kInt && value.inner_type_name() == "int64") return "int64";
  return kNames[static_cast<size_t>(value.kind())];
}

std::string type_text(const Value& value) { return output::go_template::go_format(value, 'T'); }

Value first_not_empty(std::span<const Value> values) {
  const auto found = std::ranges::find_if_not(values, is_empty);
  return found == values.end() ? Value() : *found;
}

Value list_from(Heap& heap, std::span<const Value> values) { return heap.list({values.begin(), values.end()}); }

bool is_among(Heap& heap, const Value& value, std::span<const Value> values) {
  for (const Value& other : values)
    if (!heap.work(1 + value.string().size() / 64) || deep_equal(value, other)) return true;
  return false;
}

Value filtered(const Call& c, bool (*drop)(const Call&, const Value& item, const Items& kept)) {
  Items kept;
  for (const Value& item : c[0].items())
    if (c.heap.work(1) && !drop(c, item, kept)) kept.push_back(item);
  return c.heap.list(std::move(kept));
}
bool drop_empty(const Call&, const Value& item, const Items&) { return is_empty(item); }
bool drop_repeated(const Call& c, const Value& item, const Items& kept) { return is_among(c.heap, item, kept); }
bool drop_named(const Call& c, const Value& item, const Items&) { return is_among(c.heap, item, c.args.subspan(1)); }

Value with_item(const Call& c, bool in_front) {
  Items items;
  items.reserve(c[0].size() + 1);
  items = c[0].items();
  items.insert(in_front ? items.begin() : items.end(), c[1]);
  return c.heap.list(std::move(items));
}

Result<Value> concatenated(const Call& c) {
  Items items;
  for (const Value& list : c.args)
    if (c.heap.spend(list.size() * sizeof(Value))) items.insert(items.end(), list.items().begin(), list.items().end());
  return c.heap.list(std::move(items), &kNilList);
}

Result<Value> sliced(const Call& c) {
  const Items& items = c[0].items();
  if (items.empty()) return Value();
  const int64_t begin = c.args.size() > 1 ? to_whole(c[1]) : 0,
                end = c.args.size() > 2 ? to_whole(c[2]) : std::ssize(items);
  if (begin < 0 || begin > end || end > std::ssize(items)) return chart_error("slice index out of bounds");
  return c.heap.list({items.begin() + begin, items.begin() + end}, c[0].type());
}

Result<Value> chunks(const Call& c) {
  if (c.number(0) < 1) return chart_error("a chunk has at least one item");
  Items out;
  for (std::span rest = c[1].items(); !rest.empty() && c.heap.work(1); rest = rest.subspan(out.back().size()))
    out.push_back(list_from(c.heap, rest.first(static_cast<size_t>(std::min<int64_t>(c.number(0), std::ssize(rest))))));
  return c.heap.list(std::move(out), &kListOfLists);
}

Value as_strings(const Call& c, bool sorted) {
  std::vector<std::string> texts;
  for (const Value& item : c[0].is_list() ? c[0].items() : c.args)
    if (c.heap.spend(sizeof(Value) + item.string().size()) && !item.nothing()) texts.push_back(item.text());
  if (sorted) std::sort(texts.begin(), texts.end());
  return string_list(c.heap, {texts.begin(), texts.end()});
}

Result<Value> list_has(const Call& c) {
  if (!c[1].nothing() && !c[1].is_list()) return chart_error("Cannot find has on type " + std::string(kind_name(c[1])));
  const bool found = c[1].is_list() && is_among(c.heap, c[0], c[1].items());
  if (!found && c[1].is_list() && c[0].is_string()) note_missing_api(c, c[1], c[0].string());
  return result_of(found);
}

Result<Value> dictionary(const Call& c) {
  Value out = c.heap.map();
  for (size_t i = 0; i < c.args.size(); i += 2)
    out.set(to_text(c[i]), i + 1 < c.args.size() ? c[i + 1] : Value::string(""));
  return out;
}

Result<Value> picked(const Call& c) {
  Value out = c.heap.map();
  for (const Value& key : c.args.subspan(1))
    if (const Value* found = c[0].find(key.string())) out.set(key.string(), *found);
  return out;
}

Result<Value> omitted(const Call& c) {
  Value out = c.heap.map();
  for (const auto& [key, value] : c[0].entries()) out.set(key, value);
  for (const Value& key : c.args.subspan(1)) out.erase(key.string());
  return out;
}

Result<Value> plucked(const Call& c) {
  Items out;
  for (const Value& map : c.args.subspan(1))
    if (const Value* found = map.find(c.text(0))) out.push_back(*found);
  return c.heap.list(std::move(out));
}

Result<Value> all_keys(const Call& c) {
  std::vector<std::string_view> keys;
  for (const Value& map : c.args)
    if (c.heap.spend(map.size() * sizeof(Value)))
      for (const auto& entry : map.entries()) keys.push_back(entry.first);
  return string_list(c.heap, keys);
}

Result<Value> all_values(const Call& c) {
  Items out;
  for (const auto& entry : c[0].entries()) out.push_back(entry.second);
  return c.heap.list(std::move(out));
}

// dig KEY... DEFAULT MAP
Result<Value> dug(const Call& c) {
  const Value* at = &c.args.back();
  for (const Value& key : c.args.first(c.args.size() - 2)) {
    if (!at->is_map())
      return chart_error("interface conversion: interface {} is " + type_text(*at) + ", not map[string]interface {}");
    at = at->find(key.string());
    if (at == nullptr) return c[c.args.size() - 2];
  }
  return *at;
}

// Without `overwrite`, what is empty (false and 0, too) counts as missing. The maps are taken by value: they may be
// entries that this replaces.
void merge_maps(Value into, Value from, bool overwrite, int depth) {  // NOLINT(performance-unnecessary-value-param)
  for (const auto& [key, value] : from.entries()) {
    if (!into.heap().descend(depth) || !into.heap().work(key.size() / 64)) return;
    const Value* old = into.find(key);
    if (old != nullptr && old->is_map() && value.is_map()) merge_maps(*old, value, overwrite, depth + 1);
    else if (overwrite || (!value.nothing() && (old == nullptr || is_empty(*old)))) into.set(key, value);
  }
}

Value merged(const Call& c, bool overwrite) {
  for (const Value& from : c.args.subspan(1)) merge_maps(c[0], from, overwrite, 0);
  return c[0];
}

constexpr Function kCollectionFunctions[] = {
    {"default", "aa*", GIVES(c[c.args.size() > 1 && !is_empty(c[1]) ? 1 : 0])},
    {"empty", "a", GIVES(is_empty(c[0]))},
    {"coalesce", "a*", GIVES(first_not_empty(c.args))},
    {"any", "a*", GIVES(first_not_empty(c.args).valid())},
    {"all", "a*", GIVES(std::ranges::none_of(c.args, is_empty))},
    {"ternary", "aab", GIVES(c[c[2].flag() ? 0 : 1])},
    {"kindOf", "a", GIVES(kind_name(c[0]))},
    {"kindIs", "sa", GIVES(kind_name(c[1]) == c.text(0))},
    {"typeOf", "a", GIVES(type_text(c[0]))},
    {"typeIs", "sa", GIVES(type_text(c[1]) == c.text(0))},
    {"typeIsLike", "sa", GIVES(type_text(c[1]) == c.text(0) || type_text(c[1]) == "*" + c.text(0))},
    {"deepEqual", "aa", GIVES(deep_equal(c[0], c[1]))},
    {"deepCopy", "a", GIVES(c[0].deep_copy())},

    {"list", "a*", GIVES(list_from(c.heap, c.args))},
    {"tuple", "a*", GIVES(list_from(c.heap, c.args))},
    {"append", "la", GIVES(with_item(c, false))},
    {"push", "la", GIVES(with_item(c, false))},
    {"prepend", "la", GIVES(with_item(c, true))},
    {"concat", "l*", concatenated},
    {"first", "l", GIVES(is_empty(c[0]) ? Value() : c[0].items().front())},
    {"last", "l", GIVES(is_empty(c[0]) ? Value() : c[0].items().back())},
    {"rest", "l",
     GIVES(is_empty(c[0]) ? c.heap.list({}, &kNilList) : list_from(c.heap, std::span(c[0].items()).subspan(1)))},
    {"initial", "l",
     GIVES(is_empty(c[0]) ? c.heap.list({}, &kNilList)
                          : list_from(c.heap, std::span(c[0].items()).first(c[0].size() - 1)))},
    {"reverse", "l", GIVES(c.heap.list({c[0].items().rbegin(), c[0].items().rend()}))},
    {"compact", "l", GIVES(filtered(c, drop_empty))},
    {"uniq", "l", GIVES(filtered(c, drop_repeated))},
    {"without", "la*", GIVES(filtered(c, drop_named))},
    {"has", "aa", list_has},
    {"slice", "la*", sliced},
    {"chunk", "il", chunks},
    {"toStrings", "a", GIVES(as_strings(c, false))},
    {"sortAlpha", "a", GIVES(as_strings(c, true))},

    {"dict", "a*", dictionary},
    {"get", "ms", GIVES(c[0].find(c.text(1)) != nullptr ? *c[0].find(c.text(1)) : Value::string(""))},
    {"set", "msa", GIVES((c[0].set(c.text(1), c[2]), c[0]))},
    {"unset", "ms", GIVES((c[0].erase(c.text(1)), c[0]))},
    {"hasKey", "ms", GIVES(c[0].find(c.text(1)) != nullptr)},
    {"pick", "ms*", picked},
    {"omit", "ms*", omitted},
    {"pluck", "sm*", plucked},
    {"keys", "m*", all_keys},
    {"values", "m", all_values},
    {"dig", "saaa*", dug},
    {"merge", "mm*", GIVES(merged(c, false))},
    {"mergeOverwrite", "mm*", GIVES(merged(c, true))},
};

}  // namespace

Functions collection_functions() { return kCollectionFunctions; }

}  // namespace skerry::helm
