// Rows: the part of an estate that is a node's state: what its mirror has, and a few small files. Pure.
//
// A row is three lengths on a line, and then table, key and value. A file is a row of the table kFileRows, with its
// path below the data directory for a key.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::estate {

inline constexpr const char* kFileRows = "/file";
// Its one row: {holding: without deed and secret, cluster: what a node is told when it joins, but for keys}.
inline constexpr const char* kAboutRows = "/about";

// Those that keep pods at their addresses, static pods, the key that neighbours know this node's packets by, and the
// list of images. The node's own key is not among them.
inline constexpr const char* kEstateFiles[] = {"agent/network/addresses", "agent/network/addresses6",
                                               "agent/network/wireguard.key", "agent/network/wireguard.key.next",
                                               "images/images.json"};
inline constexpr const char *kStaticPodFiles = "agent/pod-manifests/", *kImageConfigFiles = "images/blobs/sha256/";
// Each image has a directory there, with its manifests and signatures (node/runtime/image_signatures.h).
inline constexpr const char* kImageOriginFiles = "images/origins/";
bool is_estate_file(std::string_view path);
bool is_plain_name(std::string_view name);  // of one file or folder

std::string row_of(std::string_view table, std::string_view key, std::string_view value);
using TakeRow = std::function<Status(const std::string& table, const std::string& key, std::string_view value)>;
Status read_rows(std::string_view rows, const TakeRow& take);

// Whether the row records a replicated volume. The backup of a server has no other rows of the mirror.
bool is_volume_row(std::string_view table, std::string_view key);

// Changes all the time on a node at rest. It goes along with other changes, and is no reason for a generation.
bool is_passing_row(std::string_view table, std::string_view key);

}  // namespace skerry::estate
