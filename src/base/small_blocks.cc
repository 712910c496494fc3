#include "base/small_blocks.h"

#include <malloc.h>

#include <cstdlib>
#include <new>
#include <utility>

#include "base/sanitized.h"

namespace skerry {
namespace {

struct FreeBlock {
  FreeBlock* next;
};

// malloc's blocks have a word before them and come in steps of its alignment, so rounding up to these sizes is free.
constexpr size_t kBlockStep = alignof(std::max_align_t), kBlockHead = sizeof(size_t);
constexpr size_t kShelves = (SmallBlocks::kLargest + kBlockHead) / kBlockStep + 1;
constexpr size_t size_on_shelf(size_t shelf) { return shelf * kBlockStep - kBlockHead; }

struct Shelves {
  FreeBlock* first[kShelves] = {};
  size_t room = 0;  // bytes that may still be kept; 0 without a SmallBlocks
  bool open = false;
};
constinit thread_local Shelves shelves;

}  // namespace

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
    while (first) std::free(std::exchange(first, first->next));
  shelves.room = kMostKept;
}

}  // namespace skerry

#ifndef SKERRY_SANITIZED
// The other forms (arrays, nothrow) end in these.
void* operator new(size_t size) {
  using namespace skerry;
  if (size <= size_on_shelf(kShelves - 1)) {
    constexpr size_t kSmallest = 4 * kBlockHead;  // with its head
    const size_t shelf =
        ((size + kBlockHead < kSmallest ? kSmallest : size + kBlockHead) + kBlockStep - 1) / kBlockStep;
    size = size_on_shelf(shelf);
    if (FreeBlock*& first = shelves.first[shelf]) {
      shelves.room += size;
      return std::exchange(first, first->next);
    }
  }
  for (;;) {
    if (void* block = std::malloc(size)) return block;
    const std::new_handler handler = std::get_new_handler();
    if (!handler) throw std::bad_alloc();
    handler();
  }
}

void operator delete(void* block) noexcept {
  using namespace skerry;
  if (shelves.room < SmallBlocks::kLargest || !block) return std::free(block);
  const size_t shelf = (malloc_usable_size(block) + kBlockHead) / kBlockStep;
  if (shelf >= kShelves) return std::free(block);
  shelves.room -= size_on_shelf(shelf);
  shelves.first[shelf] = new (block) FreeBlock{shelves.first[shelf]};
}

void operator delete(void* block, size_t) noexcept { operator delete(block); }
#endif
