#include "delivery/fleet/protocol/order.h"

#include "lib/base/strings.h"

namespace skerry::fleet {

Json Order::to_json() const {
  Json value;
  value["tree"] = tree;
  value["size"] = size;
  value["revision"] = revision;
  value["made"] = made;
  if (returns) value["returns"] = true;
  if (confirmed) value["confirmed"] = true;
  if (attempt != 0) value["attempt"] = attempt;
  if (round != 0) value["round"] = round;
  if (first_made != 0) value["firstMade"] = first_made;
  if (!windows.empty()) value["timeZone"] = time_zone;
  for (const MaintenanceWindow& window : windows) {
    Json& entry = value["windows"].emplace_back();
    entry["days"] = window.days;
    entry["from"] = window.from.count();
    entry["length"] = window.length.count();
  }
  return value;
}

Order Order::from_json(const Json& value) {
  Order order{.tree = json::str(value, "tree"),
              .size = static_cast<uint64_t>(json::integer(value, "size")),
              .revision = json::str(value, "revision"),
              .made = json::integer(value, "made"),
              .returns = json::boolean(value, "returns"),
              .confirmed = json::boolean(value, "confirmed"),
              .time_zone = json::str(value, "timeZone"),
              .attempt = json::integer(value, "attempt"),
              .round = json::integer(value, "round"),
              .first_made = json::integer(value, "firstMade")};
  for (const Json& entry : json::list_of(value, "windows"))
    order.windows.push_back({.days = static_cast<unsigned>(json::integer(entry, "days")),
                             .from = seconds(json::integer(entry, "from")),
                             .length = seconds(json::integer(entry, "length"))});
  return order;
}

Result<std::string> sign_order(const Order& order, const Occasion& occasion, EVP_PKEY* key) {
  Json claims = order.to_json();
  claims["sub"] = occasion.site;
  claims["nonce"] = occasion.nonce;
  claims["sequence"] = occasion.sequence;
  const std::string text = base64url_encode(R"({"alg":"ES256"})") + "." + base64url_encode(json::dump(claims));
  const std::string signature = TRY(auth::sign_es256(key, text));
  return text + "." + base64url_encode(signature);
}

Result<Order> verify_order(std::string_view token, const Occasion& occasion, const std::vector<auth::JwtKey>& keys) {
  const auto jwt = auth::Jwt::parse(token);
  if (!jwt || !auth::verified_by(keys, *jwt))
    return Error(Reason::kForbidden, "the assignment does not have the signature of this site's hub");
  if (json::str(jwt->claims, "sub") != occasion.site || json::str(jwt->claims, "nonce") != occasion.nonce ||
      json::integer(jwt->claims, "sequence") != occasion.sequence)
    return Error(Reason::kForbidden, "the assignment was signed for another site or connection, or is out of sequence");
  return Order::from_json(jwt->claims);
}

}  // namespace skerry::fleet
