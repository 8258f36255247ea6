#include <algorithm>
#include <iterator>
#include <utility>

#include "base/template/lexer.h"
#include "base/template/nodes.h"

namespace panal {

namespace {

using Token = TemplateToken;
using Word = TemplateWord;
using Node = TemplateNode;

constexpr int kDeepest = 64;  // blocks and parentheses in each other

/// The pipeline of one action.
class PipeParser {
 public:
  PipeParser(const std::vector<Token>& tokens, size_t at, const KnowsFunction& knows,
             const std::vector<std::string>& variables)
      : tokens_(tokens), at_(at), knows_(knows), variables_(variables) {}

  Result<TemplatePipe> read(bool in_range) {
    TemplatePipe pipe;
    take_variables(pipe, in_range);
    TRY(pipe.commands, commands());
    if (at_ < tokens_.size()) return unexpected();
    if (pipe.commands.empty()) return fail(Code::kInvalid, "missing value for command");
    return pipe;
  }

 private:
  const Token* here(size_t ahead = 0) const {
    return at_ + ahead < tokens_.size() ? &tokens_[at_ + ahead] : nullptr;
  }
  bool is(Token::Kind kind, size_t ahead = 0) const {
    const Token* token = here(ahead);
    return token && token->kind == kind;
  }
  std::unexpected<Error> unexpected() const {
    return fail(Code::kInvalid, "unexpected \"" + here()->text.substr(0, 64) + "\" in operand");
  }

  // "$x :=", "$x =", and in a range "$i, $x :=".
  void take_variables(TemplatePipe& pipe, bool in_range) {
    const bool two = in_range && is(Token::kVariable) && is(Token::kComma, 1) && is(Token::kVariable, 2);
    const size_t sign = two ? 3 : 1;
    if (!is(Token::kVariable) || (!is(Token::kDeclare, sign) && !is(Token::kAssign, sign))) return;
    pipe.declares = is(Token::kDeclare, sign);
    pipe.variables.push_back(here()->text);
    if (two) pipe.variables.push_back(here(2)->text);
    at_ += sign + 1;
  }

  static bool takes_nothing(const Word& word) {
    return word.kind == Word::kLiteral || (word.kind == Word::kDot && word.fields.empty());
  }

  Result<std::vector<TemplateCommand>> commands() {
    std::vector<TemplateCommand> out;
    for (;;) {
      TemplateCommand command;
      while (here() && !is(Token::kPipe) && !is(Token::kClose)) {
        TRY(Word word, operand());
        command.words.push_back(std::move(word));
      }
      if (command.words.empty() && (!out.empty() || is(Token::kPipe)))
        return fail(Code::kInvalid, "missing value for command");
      if (!out.empty() && takes_nothing(command.words[0]))
        return fail(Code::kInvalid,
                    "non executable command in pipeline stage " + std::to_string(out.size() + 1));
      if (!command.words.empty()) out.push_back(std::move(command));
      if (!is(Token::kPipe)) return out;
      ++at_;
    }
  }

  Result<Word> operand() {
    const Token& token = tokens_[at_++];
    Word word;
    word.name = token.text;
    word.column = token.column;
    if (token.kind == Token::kField) {
      word.fields.push_back(token.text);
    } else if (token.kind == Token::kVariable) {
      word.kind = Word::kVariable;
      if (std::ranges::find(variables_, token.text) == variables_.end())
        return fail(Code::kInvalid, "undefined variable \"" + token.text.substr(0, 64) + "\"");
    } else if (token.kind == Token::kLiteral) {
      word.kind = Word::kLiteral;
      word.literal = token.literal;
    } else if (token.kind == Token::kName) {
      TRYV(name(word));
    } else if (token.kind == Token::kOpen) {
      TRYV(parentheses(word));
    } else if (token.kind != Token::kDot) {
      --at_;
      return unexpected();
    }
    if (is(Token::kField) && here()->joined) word.column = here()->column;
    while (is(Token::kField) && here()->joined) word.fields.push_back(tokens_[at_++].text);
    return word;
  }

  Result<> name(Word& word) const {
    word.kind = Word::kLiteral;
    if (word.name == "true" || word.name == "false") {
      word.literal = word.name == "true";
    } else if (word.name != "nil") {
      word.kind = Word::kFunction;
      if (!knows_(word.name))
        return fail(Code::kInvalid, "function \"" + word.name.substr(0, 64) + "\" not defined");
    }
    return {};
  }

  Result<> parentheses(Word& word) {
    word.kind = Word::kPipe;
    if (++depth_ > kDeepest) return fail(Code::kInvalid, "parentheses are nested too deeply");
    TemplatePipe inner;
    TRY(inner.commands, commands());
    if (!is(Token::kClose)) return fail(Code::kInvalid, "unclosed left paren");
    if (inner.commands.empty()) return fail(Code::kInvalid, "missing value for parenthesized pipeline");
    ++at_;
    --depth_;
    word.pipe.push_back(std::move(inner));
    return {};
  }

  const std::vector<Token>& tokens_;
  size_t at_;
  const KnowsFunction& knows_;
  const std::vector<std::string>& variables_;
  int depth_ = 0;
};

class Parser {
 public:
  Parser(std::vector<TemplatePiece> pieces, const KnowsFunction& knows)
      : pieces_(std::move(pieces)), knows_(knows) {}

  Result<std::vector<Node>> read() {
    TRY(auto nodes, list());
    if (at_ < pieces_.size()) return bad("unexpected {{" + pieces_[at_].tokens[0].text + "}}");
    std::ranges::move(defined_, std::back_inserter(nodes));
    return nodes;
  }

 private:
  std::unexpected<Error> bad(const std::string& why) const {
    const size_t line = pieces_.empty() ? 1 : pieces_[std::min(at_, pieces_.size() - 1)].line;
    return fail(Code::kInvalid, std::to_string(line) + ": " + why);
  }
  std::string word(size_t number = 0) const {
    const auto& tokens = pieces_[at_].tokens;
    return tokens.size() > number && tokens[number].kind == Token::kName ? tokens[number].text : "";
  }

  /// Up to an end or else, or the text's end.
  Result<std::vector<Node>> list() {
    std::vector<Node> out;
    for (; at_ < pieces_.size(); ++at_) {
      const TemplatePiece& piece = pieces_[at_];
      Node node;
      node.line = piece.line;
      if (!piece.is_action) {
        node.text = piece.text;
        out.push_back(std::move(node));
        continue;
      }
      if (piece.tokens.empty()) return bad("missing value for command");
      const std::string first = word();
      if (first == "end" || first == "else") return out;
      TRYV(action(first, node));
      out.push_back(std::move(node));
    }
    return out;
  }

  Result<> action(const std::string& first, Node& node) {
    if (first == "if" || first == "with" || first == "range") return block(first, 1, node);
    if (first == "break" || first == "continue") {
      if (loops_ == 0) return bad("{{" + first + "}} outside {{range}}");
      if (pieces_[at_].tokens.size() > 1) return bad("unexpected argument in {{" + first + "}}");
      node.kind = first == "break" ? Node::kBreak : Node::kContinue;
      return {};
    }
    if (first == "define" || first == "template" || first == "block") return named(first, node);
    node.kind = Node::kPrint;
    return pipe(0, node);
  }

  /// {{define "x"}}, {{template "x" .}}, and {{block "x" .}}, which is both.
  Result<> named(const std::string& first, Node& node) {
    const auto& tokens = pieces_[at_].tokens;
    const bool has_name =
        tokens.size() > 1 && tokens[1].kind == Token::kLiteral && tokens[1].literal.is_string();
    if (!has_name) return bad("missing name in {{" + first + "}}");
    const std::string name = str(tokens[1].literal);
    if (first == "define" && depth_ > 0) return bad("unexpected {{define}}");
    if (first == "define" && tokens.size() > 2) return bad("unexpected argument in {{define}}");
    if (first != "define") {
      node.kind = Node::kCall;
      node.text = name;
      node.column = tokens[1].column;
      if (tokens.size() > 2 || first == "block") TRYV(pipe(2, node));
    }
    return first == "template" ? Result<>{} : definition(name);
  }

  // It knows none of the variables around it.
  Result<> definition(const std::string& name) {
    if (++depth_ > kDeepest) return bad("blocks are nested too deeply");
    const auto variables = std::exchange(variables_, {"$"});
    const int loops = std::exchange(loops_, 0);
    ++at_;
    TRY(auto body, list());
    if (at_ >= pieces_.size()) return bad("unexpected EOF");
    if (word() != "end" || pieces_[at_].tokens.size() > 1)
      return bad("expected end; found {{" + word() + "}}");
    variables_ = variables;
    loops_ = loops;
    --depth_;
    Node& out = defined_.emplace_back();
    out.kind = Node::kDefine;
    out.text = name;
    out.body = std::move(body);
    return {};
  }

  Result<> pipe(size_t skip, Node& node) {
    PipeParser parser(pieces_[at_].tokens, skip, knows_, variables_);
    auto read = parser.read(node.kind == Node::kRange);
    if (!read) return bad(read.error().message);
    node.pipe = std::move(*read);
    for (const auto& name : node.pipe.variables) {
      if (node.pipe.declares)
        variables_.push_back(name);
      else if (std::ranges::find(variables_, name) == variables_.end())
        return bad("undefined variable \"" + name + "\"");
    }
    return {};
  }

  /// From if, with or range to its end. `skip`: words of the action before the pipeline.
  Result<> block(const std::string& first, size_t skip, Node& node) {
    node.kind = first == "if" ? Node::kIf : first == "with" ? Node::kWith : Node::kRange;
    if (++depth_ > kDeepest) return bad("blocks are nested too deeply");
    const size_t known = variables_.size();
    TRYV(pipe(skip, node));
    loops_ += node.kind == Node::kRange;
    ++at_;
    TRY(node.body, list());
    loops_ -= node.kind == Node::kRange;
    TRYV(rest(first, node));
    variables_.resize(known);
    --depth_;
    return {};
  }

  Result<> rest(const std::string& first, Node& node) {
    if (at_ >= pieces_.size()) return bad("unexpected EOF");
    if (word() == "else") {
      const std::string again = word(1);
      if (!again.empty() && again == first && first != "range") {  // {{else if}} ends with the whole
        Node inner;
        inner.line = pieces_[at_].line;
        TRYV(block(first, 2, inner));
        node.otherwise.push_back(std::move(inner));
        return {};
      }
      if (pieces_[at_].tokens.size() > 1) return bad("unexpected argument in {{else}}");
      ++at_;
      TRY(node.otherwise, list());
      if (at_ >= pieces_.size()) return bad("unexpected EOF");
    }
    if (word() != "end" || pieces_[at_].tokens.size() > 1)
      return bad("expected end; found {{" + word() + "}}");
    return {};
  }

  std::vector<TemplatePiece> pieces_;
  const KnowsFunction& knows_;
  size_t at_ = 0;
  std::vector<std::string> variables_ = {"$"};
  std::vector<Node> defined_;
  int depth_ = 0, loops_ = 0;
};

}  // namespace

Result<std::vector<TemplateNode>> parse_template(std::string_view text, const KnowsFunction& knows) {
  TRY(auto pieces, cut_template(text));
  return Parser(std::move(pieces), knows).read();
}

}  // namespace panal
