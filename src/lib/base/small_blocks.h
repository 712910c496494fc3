// SmallBlocks: while one lives, its thread keeps the small blocks that `delete` frees, for the next `new`.
//
// A JSON value is hundreds of them, made and freed several times for each request. malloc keeps seven of a size for
// each thread; the rest go through an arena that all threads share (app/node/memory.h), which took a fifth of a write's
// time. An allocator with a heap for each thread would cost more memory than an idle server has in all.
//
// Blocks stay malloc's, so any thread may free them. Under a sanitizer nothing is kept: it has to see each free.
#pragma once

#include <cstddef>

namespace skerry {

class SmallBlocks {
 public:
  static constexpr size_t kLargest = 136;         // bytes of a block
  static constexpr size_t kMostKept = 128 << 10;  // bytes of all

  // Where the thread has one already, this one does nothing and keeps nothing.
  SmallBlocks();
  SmallBlocks(const SmallBlocks&) = delete;
  SmallBlocks& operator=(const SmallBlocks&) = delete;
  ~SmallBlocks();  // give_back()

  // Whether the threads of executors create one, which is the default. Any thread.
  static void use_in_executors(bool used);
  static bool is_used_in_executors();

  // On its own thread.
  size_t kept() const;  // bytes
  void give_back();     // to malloc

 private:
  const bool first_;
};

}  // namespace skerry
