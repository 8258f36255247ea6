// A template as it is run.
#pragma once
#include <functional>

#include "base/json.h"

namespace panal {

struct TemplatePipeline;

/// One operand, with the fields that are taken from it.
struct TemplateOperand {
  enum Kind { kDot, kVariable, kLiteral, kFunction, kPipeline };
  Kind kind = kDot;
  std::string name;  // of the variable or function
  Json literal;
  std::vector<TemplatePipeline> pipeline;  // in parentheses: one
  std::vector<std::string> fields;
  size_t column = 0;  // as Go tells it: of a chain of fields, that of the second
};

struct TemplateCommand {
  std::vector<TemplateOperand> operands;
};

struct TemplatePipeline {
  std::vector<std::string> variables;  // what takes its value; of a range: index and element
  bool is_declaration = false;
  std::vector<TemplateCommand> commands;
};

struct TemplateNode {
  enum Kind { kText, kPrint, kIf, kWith, kRange, kBreak, kContinue, kDefine, kCall };
  Kind kind = kText;
  std::string text;  // as it stands; of a definition and a call: the name
  TemplatePipeline pipeline;
  std::vector<TemplateNode> body, else_body;
  size_t line = 1, column = 0;  // column: of a call
};

/// Whether a function of that name is known.
using FunctionLookup = std::function<bool(std::string_view)>;
/// What the text defines stands at the end. Errors are "LINE: what".
Result<std::vector<TemplateNode>> parse_template(std::string_view text, const FunctionLookup& is_function);

}  // namespace panal
