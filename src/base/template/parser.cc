// A recursive-descent parser for Go templates. Its error messages match those of text/template.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/template/lexer.h"
#include "base/template/nodes.h"

namespace panal {

namespace {

using Token = TemplateToken;
using Operand = TemplateOperand;
using Node = TemplateNode;

constexpr int kMaxNestingDepth = 64;  // for blocks and parentheses

// Parses the pipeline of one action.
class PipelineParser {
 public:
  PipelineParser(const std::vector<Token>& tokens, size_t position, const FunctionLookup& is_function,
                 const std::vector<std::string>& variables)
      : tokens_(tokens), position_(position), is_function_(is_function), variables_(variables) {}

  Result<TemplatePipeline> parse(bool in_range) {
    TemplatePipeline pipeline;
    parse_variables(pipeline, in_range);
    TRY(pipeline.commands, parse_commands());
    if (position_ < tokens_.size()) return unexpected();
    if (pipeline.commands.empty()) return fail(Code::kInvalid, "missing value for command");
    return pipeline;
  }

 private:
  const Token* peek(size_t ahead = 0) const {
    return position_ + ahead < tokens_.size() ? &tokens_[position_ + ahead] : nullptr;
  }
  bool is_at(Token::Kind kind, size_t ahead = 0) const {
    const Token* token = peek(ahead);
    return token && token->kind == kind;
  }
  std::unexpected<Error> unexpected() const {
    return fail(Code::kInvalid, "unexpected \"" + peek()->text.substr(0, 64) + "\" in operand");
  }

  // Parses "$x :=", "$x =", or, in a range, "$i, $x :=".
  void parse_variables(TemplatePipeline& pipeline, bool in_range) {
    const bool has_two_variables =
        in_range && is_at(Token::kVariable) && is_at(Token::kComma, 1) && is_at(Token::kVariable, 2);
    const size_t operator_offset = has_two_variables ? 3 : 1;
    if (!is_at(Token::kVariable) ||
        (!is_at(Token::kDeclare, operator_offset) && !is_at(Token::kAssign, operator_offset)))
      return;
    pipeline.is_declaration = is_at(Token::kDeclare, operator_offset);
    pipeline.variables.push_back(peek()->text);
    if (has_two_variables) pipeline.variables.push_back(peek(2)->text);
    position_ += operator_offset + 1;
  }

  // Returns true for an operand that cannot receive a piped value, and so cannot start a later stage.
  static bool is_non_executable(const Operand& operand) {
    return operand.kind == Operand::kLiteral || (operand.kind == Operand::kDot && operand.fields.empty());
  }

  // Parses commands that are separated by "|", up to a closing parenthesis or the end of the action. It
  // returns an empty list for an empty pipeline, for which each caller has its own error.
  Result<std::vector<TemplateCommand>> parse_commands() {
    std::vector<TemplateCommand> out;
    for (;;) {
      TemplateCommand command;
      while (peek() && !is_at(Token::kPipe) && !is_at(Token::kRightParen)) {
        TRY(Operand operand, parse_operand());
        command.operands.push_back(std::move(operand));
      }
      if (command.operands.empty() && (!out.empty() || is_at(Token::kPipe)))
        return fail(Code::kInvalid, "missing value for command");
      if (!out.empty() && is_non_executable(command.operands[0]))
        return fail(Code::kInvalid,
                    "non executable command in pipeline stage " + std::to_string(out.size() + 1));
      if (!command.operands.empty()) out.push_back(std::move(command));
      if (!is_at(Token::kPipe)) return out;
      ++position_;
    }
  }

  Result<Operand> parse_operand() {
    const Token& token = tokens_[position_++];
    Operand operand;
    operand.name = token.text;
    operand.column = token.column;
    if (token.kind == Token::kField) {
      operand.fields.push_back(token.text);
    } else if (token.kind == Token::kVariable) {
      operand.kind = Operand::kVariable;
      if (std::ranges::find(variables_, token.text) == variables_.end())
        return fail(Code::kInvalid, "undefined variable \"" + token.text.substr(0, 64) + "\"");
    } else if (token.kind == Token::kLiteral) {
      operand.kind = Operand::kLiteral;
      operand.literal = token.literal;
    } else if (token.kind == Token::kIdentifier) {
      TRYV(parse_identifier(operand));
    } else if (token.kind == Token::kLeftParen) {
      TRYV(parse_parenthesized(operand));
    } else if (token.kind != Token::kDot) {
      // unexpected() reports the token at the current position.
      --position_;
      return unexpected();
    }
    // Fields without whitespace before them form a chain, as in .A.B. Go reports errors at the first field
    // that follows the operand.
    if (is_at(Token::kField) && peek()->is_adjacent) operand.column = peek()->column;
    while (is_at(Token::kField) && peek()->is_adjacent) operand.fields.push_back(tokens_[position_++].text);
    return operand;
  }

  // Resolves an identifier to a function, or to the literal true, false or nil.
  Result<> parse_identifier(Operand& operand) const {
    operand.kind = Operand::kLiteral;
    if (operand.name == "true" || operand.name == "false") {
      operand.literal = operand.name == "true";
    } else if (operand.name != "nil") {
      operand.kind = Operand::kFunction;
      if (!is_function_(operand.name))
        return fail(Code::kInvalid, "function \"" + operand.name.substr(0, 64) + "\" not defined");
    }
    return {};
  }

  Result<> parse_parenthesized(Operand& operand) {
    operand.kind = Operand::kPipeline;
    if (++depth_ > kMaxNestingDepth) return fail(Code::kInvalid, "parentheses are nested too deeply");
    TemplatePipeline inner;
    TRY(inner.commands, parse_commands());
    if (!is_at(Token::kRightParen)) return fail(Code::kInvalid, "unclosed left paren");
    if (inner.commands.empty()) return fail(Code::kInvalid, "missing value for parenthesized pipeline");
    ++position_;
    --depth_;
    operand.pipeline.push_back(std::move(inner));
    return {};
  }

  const std::vector<Token>& tokens_;
  size_t position_;
  const FunctionLookup& is_function_;
  const std::vector<std::string>& variables_;
  int depth_ = 0;
};

class Parser {
 public:
  Parser(std::vector<TemplateSegment> segments, const FunctionLookup& is_function)
      : segments_(std::move(segments)), is_function_(is_function) {}

  Result<std::vector<Node>> parse() {
    // parse_list() stops early only at an {{end}} or an {{else}}, which has no block at the top level.
    TRY(auto nodes, parse_list());
    if (position_ < segments_.size())
      return error_at_segment("unexpected {{" + segments_[position_].tokens[0].text + "}}");
    std::ranges::move(definitions_, std::back_inserter(nodes));
    return nodes;
  }

 private:
  std::unexpected<Error> error_at_segment(const std::string& reason) const {
    const size_t line = segments_.empty() ? 1 : segments_[std::min(position_, segments_.size() - 1)].line;
    return fail(Code::kInvalid, std::to_string(line) + ": " + reason);
  }
  // Returns the token at `index` of the current action if it is an identifier, or else "".
  std::string keyword(size_t index = 0) const {
    const auto& tokens = segments_[position_].tokens;
    return tokens.size() > index && tokens[index].kind == Token::kIdentifier ? tokens[index].text : "";
  }

  // Parses nodes up to the next {{end}} or {{else}}, or to the end of the input.
  Result<std::vector<Node>> parse_list() {
    std::vector<Node> out;
    for (; position_ < segments_.size(); ++position_) {
      const TemplateSegment& segment = segments_[position_];
      Node node;
      node.line = segment.line;
      if (!segment.is_action) {
        node.text = segment.text;
        out.push_back(std::move(node));
        continue;
      }
      if (segment.tokens.empty()) return error_at_segment("missing value for command");
      const std::string action_name = keyword();
      if (action_name == "end" || action_name == "else") return out;
      TRYV(parse_action(action_name, node));
      out.push_back(std::move(node));
    }
    return out;
  }

  Result<> parse_action(const std::string& action_name, Node& node) {
    if (action_name == "if" || action_name == "with" || action_name == "range")
      return parse_block(action_name, /*skip=*/1, node);
    if (action_name == "break" || action_name == "continue") {
      if (loop_depth_ == 0) return error_at_segment("{{" + action_name + "}} outside {{range}}");
      if (segments_[position_].tokens.size() > 1)
        return error_at_segment("unexpected argument in {{" + action_name + "}}");
      node.kind = action_name == "break" ? Node::kBreak : Node::kContinue;
      return {};
    }
    if (action_name == "define" || action_name == "template" || action_name == "block")
      return parse_named_action(action_name, node);
    node.kind = Node::kPrint;
    return parse_pipeline(/*skip=*/0, node);
  }

  // Parses {{define "x"}}, {{template "x" .}}, or {{block "x" .}}, which both defines and calls a template.
  Result<> parse_named_action(const std::string& action_name, Node& node) {
    const auto& tokens = segments_[position_].tokens;
    const bool has_name =
        tokens.size() > 1 && tokens[1].kind == Token::kLiteral && tokens[1].literal.is_string();
    if (!has_name) return error_at_segment("missing name in {{" + action_name + "}}");
    const std::string name = str(tokens[1].literal);
    if (action_name == "define" && depth_ > 0) return error_at_segment("unexpected {{define}}");
    if (action_name == "define" && tokens.size() > 2)
      return error_at_segment("unexpected argument in {{define}}");
    if (action_name != "define") {
      node.kind = Node::kCall;
      node.text = name;
      node.column = tokens[1].column;
      if (tokens.size() > 2 || action_name == "block") TRYV(parse_pipeline(/*skip=*/2, node));
    }
    return action_name == "template" ? Result<>{} : parse_definition(name);
  }

  // Parses the body of a definition, which cannot see the enclosing variables.
  Result<> parse_definition(const std::string& name) {
    if (++depth_ > kMaxNestingDepth) return error_at_segment("blocks are nested too deeply");
    const auto variables = std::exchange(variables_, {"$"});
    const int loop_depth = std::exchange(loop_depth_, 0);
    ++position_;
    TRY(auto body, parse_list());
    if (position_ >= segments_.size()) return error_at_segment("unexpected EOF");
    if (keyword() != "end" || segments_[position_].tokens.size() > 1)
      return error_at_segment("expected end; found {{" + keyword() + "}}");
    variables_ = variables;
    loop_depth_ = loop_depth;
    --depth_;
    Node& out = definitions_.emplace_back();
    out.kind = Node::kDefine;
    out.text = name;
    out.body = std::move(body);
    return {};
  }

  // Parses the current action after its first `skip` tokens, and brings the variables that it declares into
  // scope.
  Result<> parse_pipeline(size_t skip, Node& node) {
    PipelineParser parser(segments_[position_].tokens, skip, is_function_, variables_);
    auto parsed = parser.parse(node.kind == Node::kRange);
    if (!parsed) return error_at_segment(parsed.error().message);
    node.pipeline = std::move(*parsed);
    for (const auto& name : node.pipeline.variables) {
      if (node.pipeline.is_declaration)
        variables_.push_back(name);
      else if (std::ranges::find(variables_, name) == variables_.end())
        return error_at_segment("undefined variable \"" + name + "\"");
    }
    return {};
  }

  // Parses an if, with or range block through its {{end}}. `skip` is the number of tokens before the
  // pipeline.
  Result<> parse_block(const std::string& action_name, size_t skip, Node& node) {
    node.kind = action_name == "if" ? Node::kIf : action_name == "with" ? Node::kWith : Node::kRange;
    if (++depth_ > kMaxNestingDepth) return error_at_segment("blocks are nested too deeply");
    const size_t variable_count = variables_.size();
    TRYV(parse_pipeline(skip, node));
    loop_depth_ += node.kind == Node::kRange;
    ++position_;
    TRY(node.body, parse_list());
    loop_depth_ -= node.kind == Node::kRange;
    TRYV(parse_block_end(action_name, node));
    // The variables that the block has declared go out of scope.
    variables_.resize(variable_count);
    --depth_;
    return {};
  }

  // Parses the optional {{else}} branch of a block, and checks that {{end}} follows.
  Result<> parse_block_end(const std::string& action_name, Node& node) {
    if (position_ >= segments_.size()) return error_at_segment("unexpected EOF");
    if (keyword() == "else") {
      const std::string chained = keyword(1);
      // {{else if}} shares the outer block's {{end}}.
      if (!chained.empty() && chained == action_name && action_name != "range") {
        Node inner;
        inner.line = segments_[position_].line;
        TRYV(parse_block(action_name, /*skip=*/2, inner));
        node.else_body.push_back(std::move(inner));
        return {};
      }
      if (segments_[position_].tokens.size() > 1) return error_at_segment("unexpected argument in {{else}}");
      ++position_;
      TRY(node.else_body, parse_list());
      if (position_ >= segments_.size()) return error_at_segment("unexpected EOF");
    }
    if (keyword() != "end" || segments_[position_].tokens.size() > 1)
      return error_at_segment("expected end; found {{" + keyword() + "}}");
    return {};
  }

  std::vector<TemplateSegment> segments_;
  const FunctionLookup& is_function_;
  size_t position_ = 0;
  std::vector<std::string> variables_ = {"$"};
  std::vector<Node> definitions_;
  int depth_ = 0, loop_depth_ = 0;
};

}  // namespace

Result<std::vector<TemplateNode>> parse_template(std::string_view text, const FunctionLookup& is_function) {
  TRY(auto segments, tokenize_template(text));
  return Parser(std::move(segments), is_function).parse();
}

}  // namespace panal
