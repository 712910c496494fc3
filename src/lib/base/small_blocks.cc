#include "lib/base/small_blocks.h"

#include <malloc.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <new>
#include <utility>

#include "lib/base/sanitized.h"

namespace skerry {
namespace {

// Guarded as malloc guards its own: a write through a stale pointer cannot choose the next block without knowing
// addresses, and a second `delete` ends the program.
struct FreeBlock {
  uintptr_t masked_next;
  const void* kept_by;  // this thread's shelves, as long as it lies there

  uintptr_t mask() const { return reinterpret_cast<uintptr_t>(this) >> 12; }
  FreeBlock* next() const { return reinterpret_cast<FreeBlock*>(masked_next ^ mask()); }
};

void* take_first(FreeBlock*& first) {
  if (reinterpret_cast<uintptr_t>(first) % alignof(std::max_align_t) != 0) std::abort();
  first->kept_by = nullptr;
  void* const taken = std::exchange(first, first->next());
  __builtin_prefetch(first, 1);  // Another CPU may have had the next block last.
  return taken;
}

// malloc's blocks have a word before them and come in steps of its alignment, so rounding up to these sizes is free.
constexpr size_t kBlockStep = alignof(std::max_align_t), kBlockHead = sizeof(size_t);
constexpr size_t kShelves = (SmallBlocks::kLargest + kBlockHead) / kBlockStep + 1;
constexpr size_t size_on_shelf(size_t shelf) { return shelf * kBlockStep - kBlockHead; }

constexpr size_t shelf_for(size_t size) {
  constexpr size_t kSmallest = 4 * kBlockHead;  // with its head
  return ((size + kBlockHead < kSmallest ? kSmallest : size + kBlockHead) + kBlockStep - 1) / kBlockStep;
}

struct Shelves {
  FreeBlock* first[kShelves] = {};
  size_t room = 0;  // bytes that may still be kept; 0 without a SmallBlocks
  bool open = false;
};
constinit thread_local Shelves shelves;
constinit std::atomic<bool> used_in_executors{true};

}  // namespace

void SmallBlocks::use_in_executors(bool used) { used_in_executors.store(used, std::memory_order_relaxed); }
bool SmallBlocks::is_used_in_executors() { return used_in_executors.load(std::memory_order_relaxed); }

SmallBlocks::SmallBlocks() : first_(!std::exchange(shelves.open, true)) {
  if (first_) shelves.room = kMostKept;
}

SmallBlocks::~SmallBlocks() {
  give_back();
  if (first_) shelves = {};
}

size_t SmallBlocks::kept() const { return first_ ? kMostKept - shelves.room : 0; }

void SmallBlocks::give_back() {
  if (!first_) return;
  for (FreeBlock*& first : shelves.first)
    while (first) std::free(take_first(first));
  shelves.room = kMostKept;
}

}  // namespace skerry

#ifndef SKERRY_SANITIZED
// The other forms (arrays, nothrow) end in these.
void* operator new(size_t size) {
  using namespace skerry;
  if (size <= size_on_shelf(kShelves - 1)) {
    const size_t shelf = shelf_for(size);
    size = size_on_shelf(shelf);
    if (FreeBlock*& first = shelves.first[shelf]) {
      shelves.room += size;
      return take_first(first);
    }
  }
  for (;;) {
    if (void* block = std::malloc(size)) return block;
    const std::new_handler handler = std::get_new_handler();
    if (!handler) throw std::bad_alloc();
    handler();
  }
}

namespace skerry {
namespace {

void keep_or_free(void* block, size_t shelf) {
  if (shelf >= kShelves) return std::free(block);
  FreeBlock*& first = shelves.first[shelf];
  FreeBlock freed;
  std::memcpy(&freed, block, sizeof freed);
  if (freed.kept_by == &shelves)
    for (const FreeBlock* kept = first; kept; kept = kept->next())
      if (kept == block) std::abort();
  shelves.room -= size_on_shelf(shelf);
  auto* added = new (block) FreeBlock{0, &shelves};
  added->masked_next = reinterpret_cast<uintptr_t>(std::exchange(first, added)) ^ added->mask();
}

}  // namespace
}  // namespace skerry

void operator delete(void* block) noexcept {
  using namespace skerry;
  if (shelves.room < SmallBlocks::kLargest || !block) return std::free(block);
  keep_or_free(block, (malloc_usable_size(block) + kBlockHead) / kBlockStep);
}

// The size spares a look at the header of the next block, which is rarely in the CPU's cache.
void operator delete(void* block, size_t size) noexcept {
  using namespace skerry;
  if (shelves.room < SmallBlocks::kLargest || !block) return std::free(block);
  keep_or_free(block, shelf_for(size));
}
#endif
