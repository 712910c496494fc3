// get and list.
#include <algorithm>
#include <utility>

#include "control/registry/registry_impl.h"
#include "kube/api/selector.h"
#include "lib/base/strings.h"

namespace skerry::registry {
namespace {

// The store limits a page by count only, so pages grow while the objects are small.
constexpr size_t kFirstLogPageCount = 4, kMaxLogPageCount = 64, kLogPageBytes = 1 << 20;

// What a continue token says. revision < 0: go on with whatever is there now.
struct Continue {
  int64_t revision = 0;
  std::string after;  // the last key delivered
};

std::string encode_continue(const Continue& c) {
  return base64url_encode(json::dump({{"v", "meta.k8s.io/v1"}, {"rv", c.revision}, {"start", c.after}}));
}

Result<Continue> decode_continue(const std::string& token) {
  auto invalid = [] { return bad_request("continue key is not valid: token is damaged"); };
  auto text = base64url_decode(token);
  if (!text) return invalid();
  auto parsed = json::parse_json(*text);
  if (!parsed || json::str(*parsed, "v") != "meta.k8s.io/v1" || !parsed->contains("rv")) return invalid();
  return Continue{json::integer(*parsed, "rv"), json::str(*parsed, "start")};
}

Error expired_continue(const Continue& c) {
  Error error(
      Reason::kExpired,
      "The provided continue parameter is too old to display a consistent list result. You can start a new list "
      "without the continue parameter, or use the continue token in this response to retrieve the remainder of "
      "the results. Continuing with the provided token results in an inconsistent list - objects that were "
      "created, modified, or deleted between the time the first chunk was returned and now may show up in the list.");
  ErrorDetails details;
  details.continue_token = encode_continue({-1, c.after});
  error.details = std::make_shared<const ErrorDetails>(std::move(details));
  return error;
}

// The rules for resourceVersion and resourceVersionMatch of a list (meta/v1 ListOptions).
Status check_options(const api::Options& o) {
  auto forbid = [](std::string_view field, std::string_view why) -> Status {
    Error error(Reason::kInvalid,
                "ListOptions.meta.k8s.io \"\" is invalid: " + std::string(field) + ": Forbidden: " + std::string(why));
    return with_cause(std::move(error), "FieldValueForbidden", "Forbidden: " + std::string(why), std::string(field));
  };
  if (o.limit < 0) return bad_request("limit must not be negative");
  if (o.resource_version_match.empty()) {
    if (!o.continue_token.empty() && !o.resource_version.empty() && o.resource_version != "0")
      return bad_request("specifying resource version is not allowed when using continue");
    return {};
  }
  if (!o.continue_token.empty())
    return forbid("resourceVersionMatch", "resourceVersionMatch is forbidden when continue is provided");
  if (o.resource_version.empty())
    return forbid("resourceVersionMatch", "resourceVersionMatch is forbidden unless resourceVersion is provided");
  if (o.resource_version_match != "Exact" && o.resource_version_match != "NotOlderThan")
    return bad_request("resourceVersionMatch: Unsupported value: \"" + o.resource_version_match + "\"");
  if (o.resource_version_match == "Exact" && o.resource_version == "0")
    return forbid("resourceVersionMatch", "resourceVersionMatch \"exact\" is forbidden for resourceVersion \"0\"");
  return {};
}

Error no_memory_for_list() {
  Error error(Reason::kTooManyRequests, "Too many requests, please try again later.");
  error.retry_after_s = 1;
  return error;
}

bool fits_into(const std::vector<api::ObjectPtr>& objects, size_t max_bytes) {
  size_t bytes = 0;
  return std::ranges::all_of(objects, [&](const auto& object) { return (bytes += object->size()) <= max_bytes; });
}

// Keeps the first `limit` stored objects (0: all) that match in the row's form. Only one batch is converted at a time.
Status keep_matching(const Views& views, const api::Resource& row, const api::FieldSelector& fields, size_t limit,
                     Collection::Slice& slice) {
  constexpr size_t kSelectBatchBytes = 256 << 10;
  const std::vector<api::ObjectPtr> all = std::exchange(slice.items, {});
  for (size_t next = 0; next < all.size();) {
    const auto batch = TRY(views.show_some(row, std::span(all).subspan(next), kSelectBatchBytes));
    for (const api::ObjectPtr& shown : batch) {
      const api::ObjectPtr& stored = all[next++];
      if (!fields.matches(*shown)) continue;
      slice.more = limit != 0 && slice.items.size() == limit;
      if (slice.more) return {};
      slice.items.push_back(stored);
    }
  }
  return {};
}

}  // namespace

bool select_in_form(const api::Resource& row, const api::FieldSelector& fields) {
  return row.custom != nullptr && std::ranges::any_of(fields.requirements(), [](const auto& requirement) {
           return !requirement.field.starts_with("metadata.");
         });
}

Result<bool> Registry::Impl::reaches(int64_t revision) const {
  if (revision > store.revision()) {
    // Another server may have given it out a moment ago.
    TRY(store.barrier());
    if (revision > store.revision()) return false;
  }
  int64_t seen = applied.load();
  while (seen < revision) {
    applied.wait(seen);
    seen = applied.load();
  }
  return true;
}

Result<api::Response> Registry::Impl::get(Call& call) {
  int64_t wanted = TRY(parse_revision(call.request.options.resource_version));
  if (!TRY(reaches(wanted))) return too_large(wanted, applied);
  auto object = call.collection.find(call.key());
  if (!object) return not_found(call.row, call.request.name);
  return object_response(TRY(views.show(call.row, object)));
}

Result<WatchFilter> Registry::Impl::filter_of(const api::Resource& row, const api::Request& request) const {
  WatchFilter filter;
  filter.ns = request.ns;
  filter.name = request.name;
  filter.labels = TRY(api::LabelSelector::parse(request.options.label_selector));
  filter.fields = TRY(api::FieldSelector::parse(row, request.options.field_selector));
  if (filter.name.empty())
    if (const std::string* name = filter.fields.exact("metadata.name")) filter.name = *name;
  if (filter.ns.empty())
    if (const std::string* ns = filter.fields.exact("metadata.namespace")) filter.ns = *ns;
  return filter;
}

// The ring remembers the last minutes; what is older comes from the store's log.
Result<Collection::Slice> Registry::Impl::slice_at(const Collection& c, int64_t at, const WatchFilter& filter,
                                                   std::string_view after, size_t limit) {
  const Error too_old(Reason::kExpired, "The resourceVersion for the provided list is too old.");
  if (at < forgotten) return too_old;
  if (auto recent = c.slice_at(at, filter, after, limit)) return std::move(*recent);
  if (at < store.compacted()) return too_old;
  Collection::Slice out;
  out.revision = at;
  const std::string prefix = filter.ns.empty() ? c.prefix() : c.prefix() + filter.ns + "/";
  std::string from = after.empty() ? std::string() : c.store_key(after);
  ListSnapshots::Reservation copies(list_snapshots);
  for (size_t count = kFirstLogPageCount;;) {
    std::lock_guard one_page_at_a_time(reading_log);
    store::Page page = TRY(store.read(prefix, from, count, at));
    size_t page_bytes = 0;
    for (const store::Value& value : page.values) {
      page_bytes += value.value ? value.value->size() : 0;
      // Most objects have not changed since, and are shared with the collection.
      api::ObjectPtr object = c.find(std::string_view(value.key).substr(c.prefix().size()));
      const bool shared = object && object->meta().revision == value.revision;
      if (!shared) object = TRY(read_object(c, value));
      if (!object || !filter.matches(*object)) continue;
      if (limit != 0 && out.items.size() == limit) {
        out.more = true;
        return out;
      }
      if (!shared && !copies.add(*object)) return no_memory_for_list();
      out.items.push_back(std::move(object));
    }
    if (!page.more) return out;
    from = page.values.back().key;
    count = page_bytes < kLogPageBytes ? std::min(2 * count, kMaxLogPageCount) : kFirstLogPageCount;
  }
}

Result<api::Response> Registry::Impl::list(Call& call) { return list_response(call, TRY(select(call))); }

Result<api::List> Registry::Impl::select(Call& call) {
  const api::Options& o = call.request.options;
  TRY(check_options(o));
  WatchFilter filter = TRY(filter_of(call.row, call.request));
  const size_t asked = static_cast<size_t>(o.limit);
  api::FieldSelector in_form;
  if (select_in_form(call.row, filter.fields)) std::swap(in_form, filter.fields);
  const size_t limit = in_form.empty() ? asked : 0;
  int64_t revision = TRY(parse_revision(o.resource_version));
  if (!TRY(reaches(revision))) return too_large(revision, applied);
  const int64_t current = applied.load();

  Collection::Slice slice;
  if (!o.continue_token.empty()) {
    Continue from = TRY(decode_continue(o.continue_token));
    if (!TRY(reaches(from.revision))) return expired_continue(from);  // the first page may be another server's
    if (from.revision < 0) {
      slice = call.collection.slice(filter, from.after, limit, current);
    } else {
      auto then = slice_at(call.collection, from.revision, filter, from.after, limit);
      if (!then && then.error().is(Reason::kExpired)) return expired_continue(from);
      slice = TRY(std::move(then));
    }
  } else if (o.resource_version_match == "Exact" || (limit != 0 && o.resource_version_match.empty() && revision != 0)) {
    slice = TRY(slice_at(call.collection, revision, filter, "", limit));
  } else {
    slice = call.collection.slice(filter, "", limit, current);
  }

  if (!in_form.empty()) TRY(keep_matching(views, call.row, in_form, asked, slice));
  api::List list;
  list.revision = slice.revision;
  if (slice.more) {
    list.continue_token = encode_continue({slice.revision, slice.items.back()->key()});
    if (slice.remaining != 0) list.remaining = static_cast<int64_t>(slice.remaining);
  }
  list.items = std::move(slice.items);
  return list;
}

Result<api::Response> Registry::Impl::list_response(Call& call, api::List list) {
  if (ListDelivery* delivery = call.hooks.delivery) {
    std::vector<api::ObjectPtr> stored = std::exchange(list.items, {});
    if (fits_into(stored, delivery->max_whole_bytes))
      list.items = TRY(views.show_some(call.row, stored, delivery->max_whole_bytes));
    if (list.items.size() < stored.size()) {
      list.items.clear();
      TRY(views.check_webhook(call.row, stored));  // while its error can still be sent as a Status
      const Collection& c = call.collection;
      std::optional<bool> has_changed;  // asked once the snapshot is told of later changes
      delivery->snapshot = list_snapshots.hold(&c, std::move(stored), [&](const api::ObjectPtr& object) {
        if (!has_changed) has_changed = c.last_revision() > list.revision;
        return !*has_changed || c.find(object->key()) == object;
      });
    }
  } else {
    size_t room = kRoomForDefaults;
    TRY(views.show_all(call.row, list.items, &room));
    if (room == 0)
      call.warnings.push_back(
          "objects that are older than the defaults of their kind are shown without some of them, which would take too "
          "much memory: ask for fewer objects at once (limit)");
  }
  api::Response response;
  response.list = std::make_shared<api::List>(std::move(list));
  return response;
}

}  // namespace skerry::registry
