// Lets one thread free the cached pages of all connections, so that an idle process does not keep them.
#pragma once

namespace skerry::store {

// Call it before the first connection is opened. Returns false if that is too late; the caches then keep their pages.
bool track_page_caches();

// Any thread. While `small` holds, each cache keeps 32 pages at most, whatever its connection has asked for.
void keep_page_caches_small(bool small);

// Any thread. Frees every page that SQLite can read again from its file. Pages that a statement uses, changed pages of
// an open transaction, and databases in memory are left alone.
void shrink_page_caches();

}  // namespace skerry::store
