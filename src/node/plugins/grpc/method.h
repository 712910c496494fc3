// Methods and their messages as constants, in the form that kube/api/protobuf.h reads. A message's value is JSON:
//
//   constexpr api::Field kDevice[] = {field(1, "ID", kString), field(2, "health", kString)};
//   constexpr api::Field kDevices[] = {field(1, "devices", kListOf<kMessage<kDevice>>)};
//   constexpr Method kListAndWatch{"/v1beta1.DevicePlugin/ListAndWatch", kEmpty, kMessage<kDevices>};
//
// What a value lacks is not sent, and the other way round: a peer leaves out what is zero. Enums are kInt32. Fields
// that no table names are skipped.
#pragma once

#include <string_view>

#include "kube/api/schema.h"

namespace skerry::grpc {

inline constexpr api::Schema kString{.kind = api::ValueKind::kString}, kBool{.kind = api::ValueKind::kBool},
    kInt32{.kind = api::ValueKind::kInt32}, kInt64{.kind = api::ValueKind::kInt64},
    kEmpty{.kind = api::ValueKind::kObject, .name = "message"};
template <const auto& fields>
inline constexpr api::Schema kMessage{.kind = api::ValueKind::kObject, .name = "message", .fields = fields};
template <const api::Schema& items>
inline constexpr api::Schema kListOf{.kind = api::ValueKind::kList, .items = &items};
template <const api::Schema& values>
inline constexpr api::Schema kMapOf{.kind = api::ValueKind::kMap, .items = &values};

constexpr api::Field field(uint16_t number, std::string_view name, const api::Schema& schema) {
  return {.name = name,
          .schema = &schema,
          .number = number,
          .patch = 0,
          .inlined = false,
          .pointer = true,
          .always = false,
          .required = false};
}

struct Method {
  std::string_view path;  // "/package.Service/Method"
  const api::Schema& request;
  const api::Schema& response;
};

}  // namespace skerry::grpc
