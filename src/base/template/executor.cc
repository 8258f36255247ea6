#include <algorithm>

#include "base/template/functions.h"
#include "base/template/go_value.h"
#include "base/template/nodes.h"

namespace panal {

namespace {

using Word = TemplateWord;
using Node = TemplateNode;

// Bytes that are looked at or written, far more than any label, variable or configuration needs: a template
// must not hold up the daemon.
constexpr size_t kMostWork = 64 << 20;
constexpr size_t kStep = 256;       // what a piece of the template costs besides
constexpr size_t kMostCalls = 200;  // of templates in each other

const Json* member(const Json& value, std::string_view name) {
  return value.is_object() ? value.get_object().if_contains(name) : nullptr;
}

const Json& underlying(const Json& value) {
  const Json* inner = member(value, kTemplateValue);
  return inner ? *inner : value;
}

bool is_true(const Json& value) {
  return member(value, kTemplatePointer) || template_truth(underlying(value));
}

const Json* select_field(const Json& value, std::string_view name) {
  if (const Json* found = member(value, name)) return found;
  const Json* mark = member(value, kTemplateRecord);
  const Json* hidden = mark ? member(*mark, kTemplateHidden) : nullptr;
  return hidden ? member(*hidden, name) : nullptr;
}

/// The print functions get a value's text, unless their format asks for a number or for raw bytes.
void unwrap_arguments(std::string_view function, std::vector<Json>& arguments) {
  const std::string format = function == "printf" && !arguments.empty() ? str(arguments[0]) : "";
  for (Json& argument : arguments) {
    const Json* text = member(argument, kTemplateText);
    if (!text) continue;
    if (function == "not") {
      argument = is_true(argument);
      continue;
    }
    const Json* bytes = format.contains("%s") ? member(argument, "Bytes") : nullptr;
    const bool wants_number = format.contains("%d") || format.contains("%o");
    const bool prints = function.starts_with("print") && !(wants_number && underlying(argument).is_number());
    argument = Json(bytes ? *bytes : prints ? *text : underlying(argument));
  }
}

class Run {
 public:
  Run(const TemplateFunctions& functions, const std::vector<Node>& nodes, const Json& data,
      const TemplateRules& rules)
      : functions_(functions), nodes_(nodes), rules_(rules) {
    variables_.emplace_back("$", data);
  }

  enum class Flow { kOn, kBreak, kContinue };
  Result<Flow> list(const std::vector<Node>& nodes, const Json& dot) {
    for (const auto& node : nodes) {
      line_ = node.line;
      TRY(const Flow flow, one(node, dot));
      if (flow != Flow::kOn) return flow;
      TRYV(work(kStep));
    }
    return Flow::kOn;
  }

  /// "LINE:COLUMN", and between <> what was looked at.
  std::string place() const { return std::to_string(line_) + ":" + std::to_string(column_); }
  const std::string& looked_at() const { return looked_at_; }
  std::string take() { return std::move(out_); }

 private:
  Result<> work(size_t bytes) {
    work_ += bytes;
    if (work_ > kMostWork)
      return fail(Code::kInvalid, "the template processes too much data; reduce its loops or its output");
    return {};
  }

  Result<Flow> one(const Node& node, const Json& dot) {
    if (node.kind == Node::kText) {
      out_ += node.text;
      return Flow::kOn;
    }
    if (node.kind == Node::kDefine) return Flow::kOn;
    if (node.kind == Node::kCall) return named(node, dot);
    if (node.kind == Node::kBreak) return Flow::kBreak;
    if (node.kind == Node::kContinue) return Flow::kContinue;
    const size_t known = variables_.size();
    TRY(const Json value, pipe(node.pipe, dot));
    if (node.kind == Node::kPrint) {
      if (!node.pipe.variables.empty()) return Flow::kOn;  // what it declares stays
      const bool is_nil = value.is_null() && rules_.missing == TemplateRules::kByRecord && !is_missing_;
      out_ += is_nil ? "<nil>" : template_print(value);
      return Flow::kOn;
    }
    auto flow = block(node, value, dot);
    variables_.resize(known);
    return flow;
  }

  // The last definition of a name counts.
  Result<Flow> named(const Node& call, const Json& dot) {
    const auto is_meant = [&](const Node& node) {
      return node.kind == Node::kDefine && node.text == call.text;
    };
    const auto found = std::find_if(nodes_.rbegin(), nodes_.rend(), is_meant);
    column_ = call.column;
    looked_at_ = "{{template \"" + call.text.substr(0, 64) + "\"}}";
    if (found == nodes_.rend())
      return fail(Code::kInvalid, "template \"" + call.text.substr(0, 64) + "\" not defined");
    if (calls_ >= kMostCalls) return fail(Code::kInvalid, "exceeded maximum template depth");
    Json given;
    if (!call.pipe.commands.empty()) {
      TRY(given, pipe(call.pipe, dot));
    }
    std::vector<std::pair<std::string, Json>> variables;
    variables.emplace_back("$", given);
    std::swap(variables_, variables);
    ++calls_;
    auto flow = list(found->body, given);
    --calls_;
    std::swap(variables_, variables);
    return flow;
  }

  Result<Flow> block(const Node& node, const Json& value, const Json& dot) {
    if (node.kind == Node::kRange) return range(node, underlying(value), dot);
    if (!is_true(value)) return list(node.otherwise, dot);
    return list(node.body, node.kind == Node::kWith ? value : dot);
  }

  Result<Flow> range(const Node& node, const Json& all, const Json& dot) {
    std::vector<std::pair<Json, const Json*>> items;
    if (all.is_array())
      for (const auto& item : all.get_array()) items.emplace_back(items.size(), &item);
    else if (all.is_object())
      for (const auto& item : all.get_object()) items.emplace_back(item.key(), &item.value());
    else if (!all.is_null())
      return fail(Code::kInvalid, "range can't iterate over " + template_print(all).substr(0, 64));
    if (all.is_object())
      std::ranges::sort(items, {}, [](const auto& item) { return sv(item.first.get_string()); });
    if (items.empty()) return list(node.otherwise, dot);
    const auto& names = node.pipe.variables;
    const size_t known = variables_.size();
    for (const auto& [key, item] : items) {
      if (names.size() == 2) set(names[0], key);
      if (!names.empty()) set(names.back(), *item);
      TRY(const Flow flow, list(node.body, *item));
      variables_.resize(known);
      if (flow == Flow::kBreak) break;
    }
    return Flow::kOn;
  }

  Json* variable(const std::string& name) {
    for (auto it = variables_.rbegin(); it != variables_.rend(); ++it)
      if (it->first == name) return &it->second;
    return nullptr;
  }
  void set(const std::string& name, const Json& value) {
    if (Json* known = variable(name)) *known = value;
  }

  Result<Json> pipe(const TemplatePipe& p, const Json& dot) {
    Json value;
    for (size_t i = 0; i < p.commands.size(); ++i) {
      TRY(value, command(p.commands[i], dot, i > 0 ? &value : nullptr));
    }
    for (const auto& name : p.variables) {
      if (p.declares)
        variables_.emplace_back(name, value);
      else
        set(name, value);
    }
    return value;
  }

  /// `last`: what the command before it in the pipeline gave.
  Result<Json> command(const TemplateCommand& c, const Json& dot, const Json* last) {
    const Word& first = c.words[0];
    if (first.kind == Word::kFunction) {
      TRY(Json value, call(c, dot, last));
      return field(std::move(value), first);
    }
    if (c.words.size() == 1 && !last) return word(first, dot);
    const auto method = first.fields.empty() ? functions_.end() : functions_.find("." + first.fields.back());
    if (method == functions_.end()) {
      look(first, shown(first));
      return fail(Code::kInvalid, "can't give argument to non-function " + shown(first));
    }
    Word receiver = first;
    receiver.fields.pop_back();
    std::vector<Json> arguments;
    TRY(Json self, word(receiver, dot));
    arguments.push_back(std::move(self));
    return invoke(method->second, c, std::move(arguments), dot, last);
  }

  Result<Json> invoke(const TemplateFunction& function, const TemplateCommand& c, std::vector<Json> arguments,
                      const Json& dot, const Json* last) {
    for (size_t i = 1; i < c.words.size(); ++i) {
      TRY(Json value, word(c.words[i], dot));
      arguments.push_back(std::move(value));
    }
    if (last) arguments.push_back(*last);
    look(c.words[0], shown(c));
    unwrap_arguments(c.words[0].name, arguments);
    return function(arguments);
  }

  Result<Json> call(const TemplateCommand& c, const Json& dot, const Json* last) {
    const std::string& name = c.words[0].name;
    const bool chooses = name == "and" || name == "or";
    if (!chooses) {
      auto known = functions_.find(name);
      if (known == functions_.end()) known = template_builtins().find(name);
      return invoke(known->second, c, {}, dot, last);
    }
    std::vector<Json> arguments;
    for (size_t i = 1; i < c.words.size(); ++i) {
      TRY(Json value, word(c.words[i], dot));
      if (is_true(value) == (name == "or")) return value;
      arguments.push_back(std::move(value));
    }
    if (last) arguments.push_back(*last);
    look(c.words[0], shown(c));
    if (arguments.empty())
      return fail(Code::kInvalid, "wrong number of args for " + name + ": want at least 1 got 0");
    return arguments.back();
  }

  Result<Json> word(const Word& w, const Json& dot) {
    if (w.kind == Word::kLiteral) return field(w.literal, w);
    if (w.kind == Word::kVariable) return field(*variable(w.name), w);
    if (w.kind == Word::kPipe) {
      TRY(Json value, pipe(w.pipe[0], dot));
      return field(std::move(value), w);
    }
    if (w.kind == Word::kFunction) {
      TRY(Json value, call({{w}}, dot, nullptr));
      return field(std::move(value), w);
    }
    return field(dot, w);
  }

  Result<Json> field(const Json& value, const Word& w) {
    static const Json kNothing;
    const Json* at = &value;
    is_missing_ = false;
    for (const auto& name : w.fields) {
      const Json* inner = select_field(*at, name);
      is_missing_ = !inner;
      if (inner) {
        at = inner;
      } else if (may_lack(*at)) {
        at = &kNothing;
      } else {
        look(w, shown(w));
        return missing(*at, name);
      }
    }
    TRYV(work(at->is_string()   ? at->get_string().size()
              : at->is_object() ? at->get_object().size() * 64
              : at->is_array()  ? at->get_array().size() * 64
                                : 8));
    return *at;
  }
  bool may_lack(const Json& in) const {
    const bool is_scalar = member(in, kTemplateValue) && !underlying(in).is_null();
    return rules_.missing == TemplateRules::kByRecord && in.is_object() && !is_scalar &&
           !in.get_object().contains(kTemplateRecord);
  }
  std::unexpected<Error> missing(const Json& in, const std::string& name) const {
    if (rules_.missing == TemplateRules::kNoEntry && in.is_object())
      return fail(Code::kInvalid, "map has no entry for key \"" + name + "\"");
    return fail(Code::kInvalid,
                "can't evaluate field " + name + (rules_.type.empty() ? "" : " in type " + rules_.type));
  }
  void look(const Word& w, std::string text) {
    column_ = w.column;
    looked_at_ = std::move(text);
  }

  static std::string shown(const TemplateCommand& c) {
    std::string out;
    for (const auto& word : c.words) out += (out.empty() ? "" : " ") + shown(word);
    return out.substr(0, 128);
  }
  static std::string shown(const Word& w) {
    if (w.kind == Word::kLiteral && w.literal.is_string()) return dump(w.literal).substr(0, 128);
    std::string out = w.kind == Word::kDot ? "" : w.name;
    for (const auto& name : w.fields) out += "." + name;
    return (out.empty() ? "." : out).substr(0, 128);
  }

  const TemplateFunctions& functions_;
  const std::vector<Node>& nodes_;  // of the whole template
  std::vector<std::pair<std::string, Json>> variables_;
  std::string out_;
  std::string looked_at_;
  size_t work_ = 0, line_ = 1, column_ = 0, calls_ = 0;
  bool is_missing_ = false;  // the last value stands for one that is not there
  const TemplateRules& rules_;
};

}  // namespace

Result<Template> Template::parse(std::string name, std::string_view text, TemplateFunctions functions) {
  const auto knows = [&](std::string_view function) {
    return function == "and" || function == "or" || functions.contains(function) ||
           template_builtins().contains(function);
  };
  auto nodes = parse_template(text, knows);
  if (!nodes) return fail(Code::kInvalid, "template: " + name + ":" + nodes.error().message);
  Template out;
  out.name_ = std::move(name);
  out.functions_ = std::move(functions);
  out.nodes_ = std::make_shared<const std::vector<TemplateNode>>(std::move(*nodes));
  return out;
}

Result<std::string> Template::run(const Json& data, const TemplateRules& rules) const {
  Run run(functions_, *nodes_, data, rules);
  if (auto done = run.list(*nodes_, data); !done)
    return fail(Code::kInvalid, "template: " + name_ + ":" + run.place() + ": executing \"" + name_ +
                                    "\" at <" + run.looked_at() + ">: " + done.error().message);
  return run.take();
}

}  // namespace panal
