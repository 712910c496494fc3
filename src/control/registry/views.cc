#include "control/registry/views.h"

#include <algorithm>

#include "control/registry/conversion_review.h"
#include "control/registry/convert.h"
#include "kube/api/custom_kind.h"
#include "lib/base/absence.h"
#include "lib/json/scan.h"

namespace skerry::registry {
namespace {

constexpr std::chrono::seconds kWebhookTimeout{30};  // as in Kubernetes
constexpr size_t kMostAtOnce = 1 << 20;              // bytes of objects that one call converts, unless one is larger
constexpr size_t kMostInAnswer = 8 << 20;
constexpr size_t kMostKept = 4 << 20;  // bytes of views that somebody may ask for again

std::string version_of(const api::Object& object) {
  const Bytes text = object.bytes();
  const size_t at = json::find_value(*text, "apiVersion");
  return at != text->npos && (*text)[at] == '"' ? text->substr(at + 1, json::skip_value(*text, at) - at - 2) : "";
}

// Its revision does not tell: a write that began under the old schema may be committed after the new one.
bool is_in_form(const api::Resource& row, const api::Object& stored) {
  return stored.in_form_since() == row.custom->since;
}

void use_up(size_t* room, size_t before, size_t after) {
  if (room != nullptr && after > before) *room -= std::min(*room, after - before);
}

// An object of that very version: without what its schema has lost, and with the defaults that it has got.
api::ObjectPtr in_own_form(const api::Resource& row, const api::ObjectPtr& stored, size_t* room) {
  if (is_in_form(row, *stored)) return stored;
  const bool defaults = room == nullptr || *room > 0;
  Json object = stored->json();
  api::bring_into_form(row, object, defaults);
  auto made = api::Object::from_json(object, stored->managed_fields());
  use_up(room, stored->size(), made->size());
  if (*made->bytes() != *stored->bytes()) return made;
  // So it is after most changes of a schema: a list of older objects need not hold them twice, nor be made so again.
  if (defaults) stored->note_in_form(row.custom->since);
  return stored;
}

// An object that says nothing, which no webhook needs to see.
bool is_empty_object(const Json& object) {
  for (const auto& [key, value] : object.items())
    if (key == "metadata" ? value.contains("name") : key != "apiVersion" && key != "kind") return false;
  return true;
}

}  // namespace

size_t Views::size_of(const View& view) { return view.stored->size() + view.shown->size(); }

Views::Key Views::key_of(const api::Resource& row, const api::Object& stored) {
  return {stored.meta().uid, stored.meta().revision, row.api_version(), row.custom->since};
}

Result<api::ObjectPtr> Views::show(const api::Resource& row, api::ObjectPtr stored, size_t* room) const {
  if (!stored || !is_converted(row)) return stored;
  std::vector<api::ObjectPtr> one{std::move(stored)};
  TRY(show_all(row, one, room));
  return std::move(one[0]);
}

Status Views::show_all(const api::Resource& row, std::vector<api::ObjectPtr>& objects, size_t* room) const {
  if (!is_converted(row)) return {};
  const std::string version = row.api_version();
  std::vector<size_t> others;
  for (size_t i = 0; i < objects.size(); ++i) {
    api::ObjectPtr& object = objects[i];
    if (!row.custom) {
      Json shown = object->json();
      from_stored(row, shown);
      object = api::Object::from_json(shown, object->managed_fields());
    } else if (version_of(*object) == version) {
      object = in_own_form(row, object, room);
    } else {
      others.push_back(i);
    }
  }
  return others.empty() ? Status() : show_others(row, objects, others, room);
}

Result<std::vector<api::ObjectPtr>> Views::show_some(const api::Resource& row, std::span<const api::ObjectPtr> stored,
                                                     size_t max_bytes) const {
  const bool by_webhook = row.custom && row.custom->webhook != nullptr;
  std::vector<api::ObjectPtr> out;
  for (size_t bytes = 0; out.size() < stored.size() && bytes <= max_bytes;) {
    const api::ObjectPtr& object = stored[out.size()];
    // A webhook gets the batch in one call. Its size is measured with the defaults of each object's own version.
    const api::Resource* own = by_webhook ? api::row_in_version(row, version_of(*object)) : nullptr;
    out.push_back(by_webhook ? object : TRY(show(row, object)));
    bytes += (own != nullptr ? in_own_form(*own, object, nullptr) : out.back())->size();
  }
  if (by_webhook) TRY(show_all(row, out));
  return out;
}

Status Views::check_webhook(const api::Resource& row, std::span<const api::ObjectPtr> stored) const {
  if (!row.custom || row.custom->webhook == nullptr) return {};
  const std::string version = row.api_version();
  const auto other = std::ranges::find_if(stored, [&](const auto& object) { return version_of(*object) != version; });
  if (other != stored.end()) TRY(show(row, *other));
  return {};
}

Status Views::show_others(const api::Resource& row, std::vector<api::ObjectPtr>& objects,
                          const std::vector<size_t>& which, size_t* room) const {
  std::vector<Place> ours, theirs;
  {
    std::lock_guard l(mutex_);
    for (size_t at : which) {
      const api::ObjectPtr& stored = objects[at];
      const Key key = key_of(row, *stored);
      std::shared_ptr<View>& known = views_[key];
      // The last state of what was deleted may have the revision of another.
      if (known && (known->stored == stored || *known->stored->bytes() == *stored->bytes())) {
        theirs.push_back({at, known});
        continue;
      }
      ours.push_back({at, std::make_shared<View>(View{stored, nullptr, {}})});
      if (known) continue;
      known = ours.back().view;
    }
  }
  {
    // Whatever happens: others may wait for them.
    struct Publisher {
      const Views& views;
      const api::Resource& row;
      const std::vector<Place>& places;
      Error why_not;
      ~Publisher() { views.publish(row, places, why_not); }
    } publisher{*this, row, ours, Error(Reason::kInternalError, "the object could not be converted")};
    if (Status made = make(row, ours, room); !made) return publisher.why_not = made.error();
  }
  for (const Place& place : ours) objects[place.at] = place.view->shown;

  std::unique_lock l(mutex_);
  const auto is_there = [](const Place& place) { return place.view->shown || place.view->why_not; };
  if (!std::ranges::all_of(theirs, is_there)) {
    l.unlock();
    const Absence absence;
    if (!absence.allowed()) return Error(Reason::kTooManyRequests, "Too many requests, please try again later.");
    l.lock();
    published_.wait(l, [&] { return std::ranges::all_of(theirs, is_there); });
  }
  for (const Place& place : theirs) {
    if (place.view->why_not) return *place.view->why_not;
    objects[place.at] = place.view->shown;
  }
  return {};
}

// Fills all places, or none.
Status Views::make(const api::Resource& row, std::vector<Place>& places, size_t* room) const {
  // Whom there is to ask is asked for many at once.
  const size_t most = row.custom->webhook != nullptr ? kMostAtOnce : 0;
  std::vector<api::ObjectPtr> made;
  for (size_t from = 0; from < places.size();) {
    std::vector<Json> batch;
    size_t bytes = 0;
    for (size_t i = from; i < places.size() && (batch.empty() || bytes < most); ++i) {
      api::ObjectPtr object = places[i].view->stored;
      if (const api::Resource* own = api::row_in_version(row, version_of(*object)))
        object = in_own_form(*own, object, room);
      bytes += object->size();
      batch.push_back(object->json());
    }
    const size_t count = batch.size();
    std::vector<Json> converted = TRY(in_version(row, std::move(batch)));
    for (size_t i = 0; i < count; ++i) {
      api::bring_into_form(row, converted[i], false);
      made.push_back(api::Object::from_json(converted[i], places[from + i].view->stored->managed_fields()));
    }
    from += count;
  }
  std::lock_guard l(mutex_);
  for (size_t i = 0; i < places.size(); ++i) places[i].view->shown = std::move(made[i]);
  return {};
}

void Views::publish(const api::Resource& row, const std::vector<Place>& places, const Error& why_not) const {
  std::lock_guard l(mutex_);
  for (const Place& place : places) {
    View& view = *place.view;
    if (!view.shown) view.why_not = why_not;
    const auto known = views_.find(key_of(row, *view.stored));
    if (known == views_.end() || known->second != place.view) continue;
    if (view.shown) {
      order_.push_back(known);
      bytes_ += size_of(view);
    } else {
      views_.erase(known);
    }
  }
  published_.notify_all();
  for (; bytes_ > kMostKept; order_.pop_front()) {
    bytes_ -= size_of(*order_.front()->second);
    views_.erase(order_.front());
  }
}

// Each says which version it has.
Result<std::vector<Json>> Views::in_version(const api::Resource& row, std::vector<Json> objects) const {
  const std::string version = row.api_version();
  const Json* webhook = row.custom->webhook;
  if (webhook == nullptr) {
    for (Json& object : objects) object["apiVersion"] = version;
    return objects;
  }
  const Json review = TRY(make_review(*webhook, random_.uuid(), version, std::move(objects)));
  if (!call_) return conversion_error(review, "failed: this server cannot call webhooks");
  auto answer = call_(json::find(*webhook, "clientConfig"), review, kWebhookTimeout, kMostInAnswer);
  if (answer) return take_converted(review, std::move(*answer));
  if (answer.error().is(Reason::kTooManyRequests)) return answer.error();
  return conversion_error(review, "failed: " + answer.error().message);
}

Result<Json> Views::convert(const api::Resource& from, const api::Resource& to, Json object) const {
  if (from.api_version() == to.api_version()) return object;
  if (!from.custom || !to.custom) {
    to_stored(from, object);
    from_stored(to, object);
    return object;
  }
  if (is_empty_object(object)) {
    object["apiVersion"] = to.api_version();
    return object;
  }
  std::vector<Json> one;
  one.push_back(std::move(object));
  one = TRY(in_version(to, std::move(one)));
  return std::move(one[0]);
}

Result<Json> Views::kept_form(const api::Resource& row, Json object) const {
  const api::Resource* kept = row.custom->stored;
  if (kept == nullptr) return object;
  object = TRY(convert(row, *kept, std::move(object)));
  api::bring_into_form(*kept, object);
  return object;
}

}  // namespace skerry::registry
