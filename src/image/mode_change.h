// Parses and applies --chmod of COPY and ADD. The value is an octal mode or a symbolic mode as in chmod(1),
// such as "u=rwX,go=rX". A clause without u, g, o or a respects the umask 022.
#pragma once
#include <sys/types.h>

#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

class ModeChange {
 public:
  static Result<ModeChange> parse(std::string_view text);
  // Changes the permission, set-ID and sticky bits of `mode`, and keeps its file type.
  mode_t apply(mode_t mode) const;

 private:
  struct Clause {
    char operation = '=';
    mode_t clear_mask = 07777;    // the bits that "=" clears
    mode_t allowed_mask = 07777;  // the bits that the clause may change
    mode_t bits = 0;
    bool execute_if_any = false;  // X
    char copy_from = 0;           // u, g or o, whose current permissions are copied
  };
  std::vector<Clause> clauses_;
};

}  // namespace panal
