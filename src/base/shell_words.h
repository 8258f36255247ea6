// Splits a command line into arguments, and quotes arguments for a shell. In a split, quotes and backslashes
// work as in a shell, except that a backslash in double quotes escapes any character. Nothing is expanded.
// Docker's tools disagree about the other special characters, so the caller selects a syntax.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace panal {

enum class ShellSyntax : uint8_t {
  // For command-line flags. Only blanks, quotes and backslashes are special, and a final backslash is
  // literal.
  kFlag,
  // For `docker stack deploy`. A `#` at the start of a word comments out the rest of the line.
  kStack,
  // For `docker compose`. An operator such as `|` ends the command, `x` and $(x) stay in one word, and any
  // other unquoted parenthesis is an error.
  kCompose,
};

// Returns nullopt for invalid input, such as an unterminated quote.
std::optional<std::vector<std::string>> split_shell_words(std::string_view text, ShellSyntax syntax);

// Quotes `text` for a POSIX shell, unless that is unnecessary.
std::string shell_quote(std::string_view text);

}  // namespace panal
