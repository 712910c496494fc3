#include "delivery/source/commit_summary.h"

#include <doctest/doctest.h>

namespace skerry::source {

TEST_CASE("commit summary: it has the subject, the author's name and the committer's time") {
  const CommitSummary summary = summarize_commit(
      "tree 1\nauthor An Author <a@example.com> 1000 +0100\ncommitter Other <o@example.com> 2000 -0500\n"
      "gpgsig first\n \n author Not This <n@example.com> 1 +0000\n\nSubject\n\nBody\n");
  CHECK(summary.subject == "Subject");
  CHECK(summary.author == "An Author");
  CHECK(summary.time == WallTime(seconds(2000)));
}

TEST_CASE("commit summary: malformed fields stay empty") {
  for (const char* commit : {"", "tree 1\n", "committer A <a> soon\n", "committer A <a> 99999999999999 +0000\n"}) {
    const CommitSummary summary = summarize_commit(commit);
    CHECK(summary.subject.empty());
    CHECK(summary.author.empty());
    CHECK(!summary.time);
  }
}

TEST_CASE("commit summary: Latin-1 is converted, and other encodings are made safe") {
  CHECK(summarize_commit("author Ren\xe9 <r>\nencoding ISO-8859-1\n\nCaf\xe9\n").subject == "Café");
  CHECK(summarize_commit("author Ren\xe9 <r>\nencoding ISO-8859-1\n\n").author == "René");
  CHECK(summarize_commit("encoding EUC-JP\n\n\xa4\xa2!").subject == "\ufffd\ufffd!");
}

TEST_CASE("commit summary: a line has no control characters and ends between characters") {
  CHECK(printable_line("a\x1b[2J\x7f\xc2\x9b\tb\r\nc") == "a[2J b");
  CHECK(printable_line(std::string{'a', '\xe2', '\x80', '\xae', 'b'}) == "ab");
  CHECK(printable_line(std::string(199, 'a') + "é") == std::string(199, 'a'));
}

}  // namespace skerry::source
