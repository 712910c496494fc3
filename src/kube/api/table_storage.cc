// Columns of what CSI drivers keep in storage.k8s.io.
#include "kube/api/kinds.h"
#include "kube/api/table_rows.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr Column kCsiDriverColumns[] = {kName,
                                        {"AttachRequired", "boolean"},
                                        {"PodInfoOnMount", "boolean"},
                                        {"StorageCapacity", "boolean"},
                                        {"TokenRequests"},
                                        {"RequiresRepublish", "boolean"},
                                        {"Modes"},
                                        {"Age"}};

void csi_driver_row(const Json& object, WallTime now, Json& cells) {
  const Json& spec = json::find(object, "spec");
  cells.push_back(name_of(object));
  for (const char* key : {"attachRequired", "podInfoOnMount", "storageCapacity"})
    cells.push_back(json::boolean(spec, key));
  std::vector<std::string> audiences;
  for (const Json& token : list_of(spec, "tokenRequests")) audiences.push_back(json::str(token, "audience"));
  cells.push_back(audiences.empty() ? "<unset>" : join(audiences, ","));
  cells.push_back(json::boolean(spec, "requiresRepublish"));
  cells.push_back(or_none(join(json::strings(json::find(spec, "volumeLifecycleModes")), ",")));
  cells.push_back(age_of(object, now));
}

constexpr Column kCsiNodeColumns[] = {kName, {"Drivers", "integer"}, {"Age"}};

void csi_node_row(const Json& object, WallTime now, Json& cells) {
  cells.push_back(name_of(object));
  cells.push_back(list_of(json::find(object, "spec"), "drivers").size());
  cells.push_back(age_of(object, now));
}

constexpr Column kAttachmentColumns[] = {kName,    {"Attacher", "string", "name"}, {"PV"},
                                         {"Node"}, {"Attached", "boolean"},        {"Age"}};

void attachment_row(const Json& object, WallTime now, Json& cells) {
  cells.push_back(name_of(object));
  cells.push_back(json::str(object, {"spec", "attacher"}));
  cells.push_back(json::str(object, {"spec", "source", "persistentVolumeName"}));
  cells.push_back(json::str(object, {"spec", "nodeName"}));
  cells.push_back(json::boolean(object, {"status", "attached"}));
  cells.push_back(age_of(object, now));
}

constexpr Column kAttributesClassColumns[] = {kName, {"DriverName"}, {"Age"}};

void attributes_class_row(const Json& object, WallTime now, Json& cells) {
  cells.push_back(name_of(object));
  cells.push_back(json::str(object, "driverName"));
  cells.push_back(age_of(object, now));
}

}  // namespace

constinit const Table attachment_table = {kAttachmentColumns, attachment_row};
constinit const Table attributes_class_table = {kAttributesClassColumns, attributes_class_row};
constinit const Table csi_driver_table = {kCsiDriverColumns, csi_driver_row};
constinit const Table csi_node_table = {kCsiNodeColumns, csi_node_row};

}  // namespace skerry::api
