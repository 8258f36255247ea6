// The template lexer. It splits a template into segments, each either literal text or the tokens of one {{ }}
// action.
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
  std::string text;         // excludes a field's dot, includes a variable's $
  Json literal;             // the value of a kLiteral
  bool is_adjacent = true;  // no whitespace precedes the token
  size_t column = 0;        // byte offset in the line
};

struct TemplateSegment {
  bool is_action = false;
  std::string text;
  std::vector<TemplateToken> tokens;
  size_t line = 1;
};

// Errors have the form "LINE: message".
Result<std::vector<TemplateSegment>> tokenize_template(std::string_view text);

}  // namespace panal
