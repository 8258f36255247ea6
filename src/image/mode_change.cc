#include "image/mode_change.h"

#include <sys/stat.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr mode_t kUmask = 022, kWithoutSticky = 06777;

static Result<mode_t> parse_octal_mode(std::string_view text) {
  mode_t mode = 0;
  for (const char c : text) {
    mode = mode * 8 + static_cast<mode_t>(c - '0');
    if (c < '0' || c > '7' || mode > 07777)
      return fail(Code::kInvalid, "invalid chmod parameter: '" + std::string(text.substr(0, 64)) +
                                      "'. it should be octal string and between 0 and 07777");
  }
  return mode;
}

// Removes and returns the longest prefix of `text` that consists of `letters`.
static std::string_view consume_prefix(std::string_view& text, std::string_view letters) {
  const std::string_view out = text.substr(0, text.find_first_not_of(letters));
  text.remove_prefix(out.size());
  return out;
}

Result<ModeChange> ModeChange::parse(std::string_view text) {
  ModeChange out;
  if (!text.empty() && text[0] >= '0' && text[0] <= '9') {
    TRY(const mode_t mode, parse_octal_mode(text));
    out.clauses_.push_back({.bits = mode});
    return out;
  }
  const auto invalid = [&](std::string_view reason) {
    return fail(Code::kInvalid,
                "invalid chmod parameter: '" + std::string(text.substr(0, 64)) + "': " + std::string(reason));
  };
  if (text.size() > 1024) return invalid("the mode is too long");
  // Each part names classes of users and has one or more operations, as in "go+r-w". Each operation becomes a
  // Clause.
  for (const auto& part : split(text, ',')) {
    std::string_view rest = part;
    // `who` collects the bits that the classes own. For u and g, they include the set-ID bit.
    mode_t who = 0;
    for (const char c : consume_prefix(rest, "ugoa"))
      who |= c == 'u' ? 04700 : c == 'g' ? 02070 : c == 'o' ? 00007 : kWithoutSticky;
    if (rest.empty()) return invalid("+, - or = is missing in '" + part + "'");
    while (!rest.empty()) {
      Clause clause{.operation = rest[0]};
      if (clause.operation != '+' && clause.operation != '-' && clause.operation != '=')
        return invalid("unexpected character '" + std::string(1, rest[0]) +
                       "': expected one of +, -, =, r, w, x, X, s or t");
      rest.remove_prefix(1);
      const auto copied = consume_prefix(rest, "ugo"), letters = consume_prefix(rest, "rwxXst");
      if (copied.size() > 1 || (!copied.empty() && !letters.empty()))
        return invalid("u, g or o after +, - or = cannot be combined with other letters");
      clause.copy_from = copied.empty() ? '\0' : copied[0];
      const auto has = [&letters](char c) { return letters.contains(c); };
      clause.bits = (has('r') ? 0444 : 0) | (has('w') ? 0222 : 0) | (has('x') ? 0111 : 0) |
                    (has('s') ? 06000 : 0) | (has('t') ? 01000 : 0);
      clause.execute_if_any = has('X');
      // "t" has no effect in a clause that names only "o".
      const mode_t sticky = has('t') && (who == 0 || who & 06770) ? 01000 : 0;
      // As in chmod(1), a clause that names no class applies to all of them, except for the bits of the
      // umask.
      clause.allowed_mask = (who ? who : kWithoutSticky & ~kUmask) | sticky;
      clause.clear_mask = (who ? who : kWithoutSticky) | sticky;
      out.clauses_.push_back(clause);
    }
  }
  return out;
}

mode_t ModeChange::apply(mode_t mode) const {
  mode_t current = mode & 07777;
  for (const auto& clause : clauses_) {
    mode_t bits = clause.bits;
    if (clause.execute_if_any && (S_ISDIR(mode) || mode & 0111)) bits |= 0111;
    // Multiplying by 0111 repeats the three bits of the source class for user, group and others.
    if (clause.copy_from)
      bits |= (current >> (clause.copy_from == 'u' ? 6 : clause.copy_from == 'g' ? 3 : 0) & 7) * 0111;
    bits &= clause.allowed_mask;
    current = clause.operation == '+'   ? current | bits
              : clause.operation == '-' ? current & ~bits
                                        : (current & ~clause.clear_mask) | bits;
  }
  return (mode & S_IFMT) | current;
}

}  // namespace panal
