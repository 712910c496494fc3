#include "delivery/fleet/replication/shared_trees.h"

#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/content_chunker.h"
#include "lib/http/gzip.h"

namespace skerry::fleet {
namespace {

constexpr char kTreePartLabel[] = "skerry.io/tree";
constexpr char kRootPart[] = "root", kChunkPart[] = "chunk";
constexpr size_t kMaxTreeChunkBytes = 256 << 10;
constexpr size_t kChunkIdLength = 32;

ContentChunker::Parameters tree_chunking() {
  ContentChunker::Parameters parameters{.min_bytes = 16 << 10, .max_bytes = kMaxTreeChunkBytes, .zero_bits = 15};
  for (size_t i = 0; i < parameters.gear.size(); ++i)
    parameters.gear[i] = std::stoull(tree::digest_of(std::to_string(i)).substr(0, 16), nullptr, 16);
  return parameters;
}

std::vector<std::string> chunks_of_root(const Json& root) {
  const std::string all = secret_value(root, "chunks");
  std::vector<std::string> ids;
  for (size_t at = 0; at < all.size(); at += kChunkIdLength) ids.push_back(all.substr(at, kChunkIdLength));
  return ids;
}

// The listing ends at the first NUL, which it cannot contain.
Result<tree::Tree> parse_tree_stream(std::string_view stream) {
  const std::string_view listing = stream.substr(0, stream.find('\0'));
  const std::vector<tree::File> files = TRY(tree::parse_listing(listing));
  std::map<std::string, std::string> contents;
  size_t at = listing.size() + 1;
  for (const tree::File& file : files) {
    if (at > stream.size()) return internal_error("a replicated tree is truncated");
    contents[file.path] = stream.substr(at, file.size);
    at += file.size;
  }
  return tree::Tree::of(std::move(contents));
}

}  // namespace

std::string SharedTrees::root_secret(const std::string& name) const {
  return "skerry-" + scope_ + "-root-" + tree::digest_of(name).substr(0, kChunkIdLength);
}

std::string SharedTrees::chunk_secret(const std::string& id) const { return "skerry-" + scope_ + "-chunk-" + id; }

Json SharedTrees::new_secret(const std::string& name, const char* part) const {
  Json secret;
  secret["type"] = kTreePartLabel;
  secret["metadata"]["name"] = name;
  secret["metadata"]["labels"][kTreePartLabel] = scope_ + "-" + part;
  return secret;
}

Result<api::List> SharedTrees::list(const char* part) {
  api::Options options;
  options.label_selector = std::string(kTreePartLabel) + "=" + scope_ + "-" + part;
  return client_.list(api::kSecrets, kSharedNamespace, options);
}

// Returns the IDs of the chunks, concatenated.
Result<std::string> SharedTrees::put_chunks(const tree::Tree& tree) {
  const api::List chunks = TRY(list(kChunkPart));
  std::set<std::string> stored;
  for (const api::ObjectPtr& chunk : chunks.items) stored.insert(chunk->meta().name);
  std::string ids;
  ContentChunker chunker(tree_chunking(), [&](std::string_view chunk) -> Status {
    const std::string id = tree::digest_of(chunk).substr(0, kChunkIdLength);
    ids += id;
    if (!stored.insert(chunk_secret(id)).second) return {};
    Json secret = new_secret(chunk_secret(id), kChunkPart);
    set_secret_value(secret, "gzip", pack(chunk));
    return write_back(client_, api::kSecrets, secret);
  });
  TRY(chunker.add(tree.listing() + '\0'));
  for (const tree::File& file : tree.files()) {
    const std::string content = TRY(tree.read(file.path));
    TRY(chunker.add(content));
  }
  TRY(chunker.finish());
  return ids;
}

Status SharedTrees::put(const std::string& name, const tree::Tree& tree, const std::string& note) {
  uint64_t bytes = 0;
  for (const tree::File& file : tree.files()) bytes += file.size;
  if (bytes > kMaxTreeBytes)
    return Error(Reason::kRequestEntityTooLarge, "its files exceed " + std::to_string(kMaxTreeBytes >> 20) + " MB");

  const MutexLock lock(writing_);
  Json root = TRY(read_or_new(client_, api::kSecrets, root_secret(name)));
  if (secret_value(root, "digest") == tree.digest() && secret_value(root, "note") == note) return {};
  const std::string chunks = TRY(put_chunks(tree));
  root.merge_patch(new_secret(root_secret(name), kRootPart));
  set_secret_value(root, "name", name);
  set_secret_value(root, "digest", tree.digest());
  set_secret_value(root, "note", note);
  set_secret_value(root, "chunks", chunks);
  return write_back(client_, api::kSecrets, root);
}

Status SharedTrees::copy_to(tree::Store& store, const std::string& name) {
  const Json root = TRY(client_.get(api::kSecrets, kSharedNamespace, root_secret(name)))->json();
  std::string stream;
  for (const std::string& id : chunks_of_root(root)) {
    if (stream.size() > 2 * kMaxTreeBytes) return internal_error("the replicated tree " + name + " is too large");
    const Json chunk = TRY(client_.get(api::kSecrets, kSharedNamespace, chunk_secret(id)))->json();
    stream += TRY(http::gunzip(secret_value(chunk, "gzip"), kMaxTreeChunkBytes));
  }
  const tree::Tree tree = TRY(parse_tree_stream(stream));
  if (tree.digest() != secret_value(root, "digest"))
    return internal_error("the replicated tree " + name + " does not match its digest");
  return store.set_root(name, tree, secret_value(root, "note"));
}

Result<std::map<std::string, tree::Store::Root>> SharedTrees::roots() {
  const api::List secrets = TRY(list(kRootPart));
  std::map<std::string, tree::Store::Root> roots;
  for (const api::ObjectPtr& secret : secrets.items) {
    const Json root = secret->json();
    roots[secret_value(root, "name")] = {secret_value(root, "digest"), secret_value(root, "note")};
  }
  return roots;
}

Status SharedTrees::keep_only(const std::set<std::string>& names) {
  const MutexLock lock(writing_);
  const api::List roots = TRY(list(kRootPart));
  std::set<std::string> needed;
  for (const api::ObjectPtr& secret : roots.items) {
    const Json root = secret->json();
    if (!names.contains(secret_value(root, "name"))) {
      TRY(client_.remove(api::kSecrets, kSharedNamespace, secret->meta().name));
      continue;
    }
    for (const std::string& id : chunks_of_root(root)) needed.insert(chunk_secret(id));
  }
  const api::List chunks = TRY(list(kChunkPart));
  for (const api::ObjectPtr& chunk : chunks.items)
    if (!needed.contains(chunk->meta().name)) TRY(client_.remove(api::kSecrets, kSharedNamespace, chunk->meta().name));
  return {};
}

}  // namespace skerry::fleet
