// The syntax tree of a template, and the parser that builds it.
#pragma once
#include <functional>

#include "base/json.h"

namespace panal {

struct TemplatePipeline;

// One operand and the chain of fields that is selected from it.
struct TemplateOperand {
  enum Kind { kDot, kVariable, kLiteral, kFunction, kPipeline };
  Kind kind = kDot;
  std::string name;  // the variable or function name
  Json literal;
  std::vector<TemplatePipeline> pipeline;  // exactly one for kPipeline
  std::vector<std::string> fields;
  size_t column = 0;  // for errors; like Go, that of a chain's second field
};

struct TemplateCommand {
  std::vector<TemplateOperand> operands;
};

struct TemplatePipeline {
  std::vector<std::string> variables;  // assigned variables; in a range, index and element
  bool is_declaration = false;
  std::vector<TemplateCommand> commands;
};

struct TemplateNode {
  enum Kind { kText, kPrint, kIf, kWith, kRange, kBreak, kContinue, kDefine, kCall };
  Kind kind = kText;
  std::string text;  // literal text, or the template name for kDefine and kCall
  TemplatePipeline pipeline;
  std::vector<TemplateNode> body, else_body;
  size_t line = 1, column = 0;  // column is set only for kCall
};

// Returns true if a function with the given name exists.
using FunctionLookup = std::function<bool(std::string_view)>;
// Parses a template, and appends its definitions after the other nodes. Errors have the form "LINE: message".
Result<std::vector<TemplateNode>> parse_template(std::string_view text, const FunctionLookup& is_function);

}  // namespace panal
