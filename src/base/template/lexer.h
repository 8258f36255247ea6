// A template's text cut into what stands outside of {{ }} and the words inside.
#pragma once
#include "base/json.h"

namespace panal {

struct TemplateToken {
  enum Kind {
    kField,
    kVariable,
    kIdentifier,
    kLiteral,
    kDot,
    kLeftParen,
    kRightParen,
    kPipe,
    kDeclare,
    kAssign,
    kComma
  };
  Kind kind = kDot;
  std::string text;         // without the dot of a field; with the dollar of a variable
  Json literal;             // what a constant is worth
  bool is_adjacent = true;  // no blank stands before it
  size_t column = 0;        // offset from the line's begin
};

struct TemplateSegment {
  bool is_action = false;
  std::string text;
  std::vector<TemplateToken> tokens;
  size_t line = 1;
};

/// Errors are "LINE: what".
Result<std::vector<TemplateSegment>> tokenize_template(std::string_view text);

}  // namespace panal
