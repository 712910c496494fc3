// Text that users write, as editors and shells save it: with or without a byte order mark, in UTF-8 or UTF-16, with
// any line ending. Every reader of such a file starts here. Contents that are data (`--from-file`) do not.
//
// Errors are BadRequest and read "line N: cause". They never quote the text, which may be a secret.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry {

// Returns UTF-8 without a byte order mark, with LF in place of CRLF and CR. UTF-16 is recognized by its byte order mark
// or by an ASCII first character. Refuses invalid UTF-8 and UTF-16, UTF-32, and NUL.
Result<std::string> decode_user_text(std::string_view bytes);

// As decode_user_text, but passes on bytes that are not UTF-8. For formats that define no encoding, where a comment in
// Latin-1 is harmless.
Result<std::string> decode_user_bytes(std::string_view bytes);

struct UserLine {
  size_t number = 0;  // starts at 1
  std::string text;   // without leading white space; trailing white space is kept
};

// Returns the lines of decode_user_bytes that are neither blank nor start with '#'. A byte order mark at the start of a
// line, which concatenating files leaves, is removed.
Result<std::vector<UserLine>> user_lines(std::string_view bytes);

// Returns a token or password without the white space around it, or "" if there is none. Refuses a second line.
Result<std::string> decode_user_secret(std::string_view bytes);

// Returns the length of the valid UTF-8 character at the start of `text`, or 0.
size_t utf8_character_size(std::string_view text);
// Returns the position of the first byte that is not valid UTF-8, or npos.
size_t find_invalid_utf8(std::string_view text);

// "line N: cause"
Error error_at_line(size_t line, std::string_view cause);

// Puts "FILE: " before the message of an error.
Error in_file(std::string_view file, Error error);
template <class T>
Result<T> in_file(std::string_view file, Result<T> result) {
  if (!result) return in_file(file, std::move(result.error()));
  return result;
}

}  // namespace skerry
