// SQLite's own page cache with a lock around each instance. PRAGMA shrink_memory would have to run on each connection's
// thread, and sqlite3_release_memory() needs a build in which all connections share one lock.
#include "lib/sqlite/page_caches.h"

#include <sqlite3.h>

#include <algorithm>
#include <mutex>
#include <new>

namespace skerry::store {
namespace {

constexpr int kPagesOfSmallCache = 32;

struct PageCache {
  sqlite3_pcache* pages = nullptr;
  std::mutex mutex;           // guards pages
  int wanted_pages = 0;       // guarded by page_caches_mutex
  PageCache* next = nullptr;  // likewise
};

// These have no destructors, because a connection may be closed at any time until the exit.
constinit sqlite3_pcache_methods2 built_in_cache{};
constinit std::mutex page_caches_mutex;
constinit PageCache* first_page_cache = nullptr;
constinit bool are_page_caches_small = false;  // guarded by page_caches_mutex

sqlite3_pcache* create_page_cache(int page_bytes, int extra_bytes, int is_purgeable) {
  auto* cache = new (std::nothrow) PageCache;
  if (cache != nullptr) cache->pages = built_in_cache.xCreate(page_bytes, extra_bytes, is_purgeable);
  if (cache == nullptr || cache->pages == nullptr) {
    delete cache;
    return nullptr;
  }
  const std::lock_guard lock(page_caches_mutex);
  cache->next = first_page_cache;
  first_page_cache = cache;
  return reinterpret_cast<sqlite3_pcache*>(cache);
}

void destroy_page_cache(sqlite3_pcache* handle) {
  auto* cache = reinterpret_cast<PageCache*>(handle);
  {
    const std::lock_guard lock(page_caches_mutex);
    PageCache** link = &first_page_cache;
    while (*link != cache) link = &(*link)->next;
    *link = cache->next;
  }
  built_in_cache.xDestroy(cache->pages);
  delete cache;
}

template <auto kMethod, class... Arguments>
auto call_with_lock(sqlite3_pcache* handle, Arguments... arguments) {
  auto* cache = reinterpret_cast<PageCache*>(handle);
  const std::lock_guard lock(cache->mutex);
  return (built_in_cache.*kMethod)(cache->pages, arguments...);
}

// With page_caches_mutex held.
void apply_cache_size(PageCache* cache) {
  const int pages = are_page_caches_small ? std::min(cache->wanted_pages, kPagesOfSmallCache) : cache->wanted_pages;
  call_with_lock<&sqlite3_pcache_methods2::xCachesize>(reinterpret_cast<sqlite3_pcache*>(cache), pages);
}

void set_cache_size(sqlite3_pcache* handle, int pages) {
  auto* cache = reinterpret_cast<PageCache*>(handle);
  const std::lock_guard lock(page_caches_mutex);
  cache->wanted_pages = pages;
  apply_cache_size(cache);
}

}  // namespace

bool track_page_caches() {
  using Methods = sqlite3_pcache_methods2;
  if (built_in_cache.xCreate != nullptr) return true;
  if (sqlite3_config(SQLITE_CONFIG_GETPCACHE2, &built_in_cache) != SQLITE_OK) return false;
  Methods methods = built_in_cache;
  methods.xCreate = create_page_cache;
  methods.xDestroy = destroy_page_cache;
  methods.xCachesize = set_cache_size;
  methods.xPagecount = call_with_lock<&Methods::xPagecount>;
  methods.xFetch = call_with_lock<&Methods::xFetch, unsigned, int>;
  methods.xUnpin = call_with_lock<&Methods::xUnpin, sqlite3_pcache_page*, int>;
  methods.xRekey = call_with_lock<&Methods::xRekey, sqlite3_pcache_page*, unsigned, unsigned>;
  methods.xTruncate = call_with_lock<&Methods::xTruncate, unsigned>;
  methods.xShrink = call_with_lock<&Methods::xShrink>;
  // By default each cache allocates 20 pages in one block, which stays until its last page is freed.
  return sqlite3_config(SQLITE_CONFIG_PAGECACHE, nullptr, 0, 0) == SQLITE_OK &&
         sqlite3_config(SQLITE_CONFIG_PCACHE2, &methods) == SQLITE_OK;
}

void keep_page_caches_small(bool small) {
  const std::lock_guard lock(page_caches_mutex);
  are_page_caches_small = small;
  for (PageCache* cache = first_page_cache; cache != nullptr; cache = cache->next) apply_cache_size(cache);
}

void shrink_page_caches() {
  const std::lock_guard lock(page_caches_mutex);
  for (PageCache* cache = first_page_cache; cache != nullptr; cache = cache->next)
    call_with_lock<&sqlite3_pcache_methods2::xShrink>(reinterpret_cast<sqlite3_pcache*>(cache));
}

}  // namespace skerry::store
