// Executes a parsed template against a JSON value.
#include <algorithm>

#include "base/template/functions.h"
#include "base/template/go_value.h"
#include "base/template/nodes.h"

namespace panal {

namespace {

using Operand = TemplateOperand;
using Node = TemplateNode;

// Limits the bytes that one execution processes, so that a template cannot stall the daemon. Real labels,
// environment variables and configs need far less.
constexpr size_t kMaxWorkBytes = 64 << 20;
constexpr size_t kNodeCostBytes = 256;  // fixed cost of each node
constexpr size_t kMaxCallDepth = 200;   // for nested {{template}} calls

const Json* member(const Json& value, std::string_view name) {
  return value.is_object() ? value.get_object().if_contains(name) : nullptr;
}

// Returns the plain value inside a marked value (see go_value.h), or else the value itself.
const Json& underlying(const Json& value) {
  const Json* inner = member(value, kTemplateValue);
  return inner ? *inner : value;
}

// As in Go, a non-nil pointer is true even if the value that it points to is not.
bool is_true(const Json& value) {
  return member(value, kTemplatePointer) || is_template_true(underlying(value));
}

// Returns the member `name`, or null. A record, which is an object that stands for a Go struct, may also keep
// the field among the hidden ones in its marker.
const Json* select_field(const Json& value, std::string_view name) {
  if (const Json* found = member(value, name)) return found;
  const Json* mark = member(value, kTemplateRecord);
  const Json* hidden = mark ? member(*mark, kTemplateHidden) : nullptr;
  return hidden ? member(*hidden, name) : nullptr;
}

// A marked value wraps a JSON value together with the text that Go prints for it, such as "1m0s" (see
// go_value.h). This unwraps each one. The print functions receive the text, unless the format requires a
// number or raw bytes.
void unwrap_arguments(std::string_view function, std::vector<Json>& arguments) {
  const std::string format = function == "printf" && !arguments.empty() ? str(arguments[0]) : "";
  for (Json& argument : arguments) {
    const Json* text = member(argument, kTemplateText);
    if (!text) continue;
    // `not` must follow the rules of a condition, in which a non-nil pointer is always true.
    if (function == "not") {
      argument = is_true(argument);
      continue;
    }
    // A marked value for a Go []byte prints as a list of numbers, and has its raw content in "Bytes".
    const Json* bytes = format.contains("%s") ? member(argument, "Bytes") : nullptr;
    const bool wants_number = format.contains("%d") || format.contains("%o");
    const bool uses_text =
        function.starts_with("print") && !(wants_number && underlying(argument).is_number());
    argument = Json(bytes ? *bytes : uses_text ? *text : underlying(argument));
  }
}

class TemplateExecutor {
 public:
  TemplateExecutor(const TemplateFunctions& functions, const std::vector<Node>& nodes, const Json& data,
                   const TemplateOptions& options)
      : functions_(functions), nodes_(nodes), options_(options) {
    variables_.emplace_back("$", data);
  }

  enum class Flow { kNext, kBreak, kContinue };
  Result<Flow> execute_list(const std::vector<Node>& nodes, const Json& dot) {
    for (const auto& node : nodes) {
      line_ = node.line;
      TRY(const Flow flow, execute_node(node, dot));
      if (flow != Flow::kNext) return flow;
      TRYV(charge_work(kNodeCostBytes));
    }
    return Flow::kNext;
  }

  // Returns "LINE:COLUMN" of the expression that is being evaluated. context() returns its text.
  std::string location() const { return std::to_string(line_) + ":" + std::to_string(column_); }
  const std::string& context() const { return context_; }
  std::string take_output() { return std::move(out_); }

 private:
  // Counts `bytes` against kMaxWorkBytes, and fails once the execution has exceeded it.
  Result<> charge_work(size_t bytes) {
    work_bytes_ += bytes;
    if (work_bytes_ > kMaxWorkBytes)
      return fail(Code::kInvalid, "the template processes too much data; reduce its loops or its output");
    return {};
  }

  Result<Flow> execute_node(const Node& node, const Json& dot) {
    if (node.kind == Node::kText) {
      TRYV(charge_work(node.text.size()));
      out_ += node.text;
      return Flow::kNext;
    }
    if (node.kind == Node::kDefine) return Flow::kNext;
    if (node.kind == Node::kCall) return execute_template_call(node, dot);
    if (node.kind == Node::kBreak) return Flow::kBreak;
    if (node.kind == Node::kContinue) return Flow::kContinue;
    // The variables that a block or its pipeline declares go out of scope at the end of the block.
    const size_t variable_count = variables_.size();
    TRY(const Json value, evaluate_pipeline(node.pipeline, dot));
    if (node.kind == Node::kPrint) {
      if (!node.pipeline.variables.empty()) return Flow::kNext;  // Its variables remain in scope.
      // As in Go, a field that is null prints "<nil>", while a missing map key prints "<no value>".
      const bool is_nil =
          value.is_null() && options_.missing == TemplateOptions::kErrorInRecords && !is_missing_;
      const std::string text = is_nil ? "<nil>" : format_template_value(value);
      TRYV(charge_work(text.size()));
      out_ += text;
      return Flow::kNext;
    }
    auto flow = execute_block(node, value, dot);
    variables_.resize(variable_count);
    return flow;
  }

  // Executes {{template "NAME" ARGUMENT}}. If a name is defined more than once, the last definition wins.
  Result<Flow> execute_template_call(const Node& call, const Json& dot) {
    const auto is_definition = [&](const Node& node) {
      return node.kind == Node::kDefine && node.text == call.text;
    };
    const auto found = std::find_if(nodes_.rbegin(), nodes_.rend(), is_definition);
    column_ = call.column;
    context_ = "{{template \"" + call.text.substr(0, 64) + "\"}}";
    if (found == nodes_.rend())
      return fail(Code::kInvalid, "template \"" + call.text.substr(0, 64) + "\" not defined");
    if (call_depth_ >= kMaxCallDepth) return fail(Code::kInvalid, "exceeded maximum template depth");
    Json argument;
    if (!call.pipeline.commands.empty()) {
      TRY(argument, evaluate_pipeline(call.pipeline, dot));
    }
    // A called template sees none of the caller's variables, and its $ is the argument.
    std::vector<std::pair<std::string, Json>> variables;
    variables.emplace_back("$", argument);
    std::swap(variables_, variables);
    ++call_depth_;
    auto flow = execute_list(found->body, argument);
    --call_depth_;
    std::swap(variables_, variables);
    return flow;
  }

  // Executes {{if}}, {{with}} or {{range}}. `value` is the result of the node's pipeline.
  Result<Flow> execute_block(const Node& node, const Json& value, const Json& dot) {
    if (node.kind == Node::kRange) return execute_range(node, underlying(value), dot);
    if (!is_true(value)) return execute_list(node.else_body, dot);
    return execute_list(node.body, node.kind == Node::kWith ? value : dot);
  }

  Result<Flow> execute_range(const Node& node, const Json& collection, const Json& dot) {
    std::vector<std::pair<Json, const Json*>> items;
    if (collection.is_array())
      for (const auto& item : collection.get_array()) items.emplace_back(items.size(), &item);
    else if (collection.is_object())
      for (const auto& item : collection.get_object()) items.emplace_back(item.key(), &item.value());
    else if (!collection.is_null())
      return fail(Code::kInvalid,
                  "range can't iterate over " + format_template_value(collection).substr(0, 64));
    // As in Go, a map is visited in the order of its keys.
    if (collection.is_object())
      std::ranges::sort(items, {}, [](const auto& item) { return sv(item.first.get_string()); });
    if (items.empty()) return execute_list(node.else_body, dot);
    const auto& names = node.pipeline.variables;
    const size_t variable_count = variables_.size();
    for (const auto& [key, item] : items) {
      // Two variables receive the key and the element. A single one receives the element.
      if (names.size() == 2) set_variable(names[0], key);
      if (!names.empty()) set_variable(names.back(), *item);
      TRY(const Flow flow, execute_list(node.body, *item));
      variables_.resize(variable_count);
      if (flow == Flow::kBreak) break;
    }
    return Flow::kNext;
  }

  Json* find_variable(const std::string& name) {
    for (auto it = variables_.rbegin(); it != variables_.rend(); ++it)
      if (it->first == name) return &it->second;
    return nullptr;
  }
  void set_variable(const std::string& name, const Json& value) {
    if (Json* existing = find_variable(name)) *existing = value;
  }

  // Passes each command's result to the next, and returns the last one. That value is also declared (:=) or
  // assigned (=) to the pipeline's variables.
  Result<Json> evaluate_pipeline(const TemplatePipeline& pipeline, const Json& dot) {
    Json value;
    for (size_t i = 0; i < pipeline.commands.size(); ++i) {
      TRY(value, evaluate_command(pipeline.commands[i], dot, i > 0 ? &value : nullptr));
    }
    for (const auto& name : pipeline.variables) {
      if (pipeline.is_declaration)
        variables_.emplace_back(name, value);
      else
        set_variable(name, value);
    }
    return value;
  }

  // `piped` is the result of the previous command in the pipeline, or null.
  Result<Json> evaluate_command(const TemplateCommand& command, const Json& dot, const Json* piped) {
    const Operand& first = command.operands[0];
    if (first.kind == Operand::kFunction) {
      TRY(Json value, evaluate_call(command, dot, piped));
      return evaluate_fields(value, first);
    }
    if (command.operands.size() == 1 && !piped) return evaluate_operand(first, dot);
    // Only a method can take arguments here, as in `.Label "x"`. It is a function whose name starts with a
    // dot.
    const auto method = first.fields.empty() ? functions_.end() : functions_.find("." + first.fields.back());
    if (method == functions_.end()) {
      set_context(first, describe(first));
      return fail(Code::kInvalid, "can't give argument to non-function " + describe(first));
    }
    Operand receiver = first;
    receiver.fields.pop_back();
    std::vector<Json> arguments;
    TRY(Json self, evaluate_operand(receiver, dot));
    arguments.push_back(std::move(self));
    return invoke(method->second, command, std::move(arguments), dot, piped);
  }

  // Calls `function` with `arguments`, followed by the command's other operands and then the piped value.
  Result<Json> invoke(const TemplateFunction& function, const TemplateCommand& command,
                      std::vector<Json> arguments, const Json& dot, const Json* piped) {
    for (size_t i = 1; i < command.operands.size(); ++i) {
      TRY(Json value, evaluate_operand(command.operands[i], dot));
      arguments.push_back(std::move(value));
    }
    if (piped) arguments.push_back(*piped);
    set_context(command.operands[0], describe(command));
    unwrap_arguments(command.operands[0].name, arguments);
    return function(arguments);
  }

  // Calls the function that the command's first operand names. `and` and `or` evaluate only as many operands
  // as they need.
  Result<Json> evaluate_call(const TemplateCommand& command, const Json& dot, const Json* piped) {
    const std::string& name = command.operands[0].name;
    const bool is_short_circuit = name == "and" || name == "or";
    if (!is_short_circuit) {
      auto function = functions_.find(name);
      // The parser has rejected unknown names, so one of the two lookups succeeds.
      if (function == functions_.end()) function = template_builtins().find(name);
      return invoke(function->second, command, {}, dot, piped);
    }
    std::vector<Json> arguments;
    for (size_t i = 1; i < command.operands.size(); ++i) {
      TRY(Json value, evaluate_operand(command.operands[i], dot));
      // `or` returns its first true operand, and `and` returns its first false one.
      if (is_true(value) == (name == "or")) return value;
      arguments.push_back(std::move(value));
    }
    if (piped) arguments.push_back(*piped);
    set_context(command.operands[0], describe(command));
    if (arguments.empty())
      return fail(Code::kInvalid, "wrong number of args for " + name + ": want at least 1 got 0");
    return arguments.back();
  }

  Result<Json> evaluate_operand(const Operand& operand, const Json& dot) {
    if (operand.kind == Operand::kLiteral) return evaluate_fields(operand.literal, operand);
    if (operand.kind == Operand::kVariable) {
      // Like Go's parser, ours accepts a variable that only a skipped branch declares.
      if (const Json* value = find_variable(operand.name)) return evaluate_fields(*value, operand);
      set_context(operand, describe(operand));
      return fail(Code::kInvalid, "undefined variable: " + operand.name);
    }
    if (operand.kind == Operand::kPipeline) {
      TRY(Json value, evaluate_pipeline(operand.pipeline[0], dot));
      return evaluate_fields(value, operand);
    }
    // A function name in an argument position is a call without arguments.
    if (operand.kind == Operand::kFunction) {
      TRY(Json value, evaluate_call({{operand}}, dot, /*piped=*/nullptr));
      return evaluate_fields(value, operand);
    }
    return evaluate_fields(dot, operand);
  }

  // Follows the operand's chain of fields, such as .A.B, from `value`, and returns a copy of the result.
  Result<Json> evaluate_fields(const Json& value, const Operand& operand) {
    static const Json kNull;
    const Json* current = &value;
    is_missing_ = false;
    for (const auto& name : operand.fields) {
      const Json* inner = select_field(*current, name);
      is_missing_ = !inner;
      if (inner) {
        current = inner;
      } else if (allows_missing_field(*current)) {
        current = &kNull;
      } else {
        set_context(operand, describe(operand));
        return missing_field_error(*current, name);
      }
    }
    // Estimate the cost of the copy: 64 bytes for each element of a collection, and 8 for a scalar.
    TRYV(charge_work(current->is_string()   ? current->get_string().size()
                     : current->is_object() ? current->get_object().size() * 64
                     : current->is_array()  ? current->get_array().size() * 64
                                            : 8));
    return *current;
  }
  // Returns true if `parent` stands for a Go map, in which a missing key yields no value instead of an error.
  bool allows_missing_field(const Json& parent) const {
    // A marked value (see go_value.h) is a JSON object too, but it can be a map only if it stands for nil. A
    // record stands for a struct.
    const bool is_scalar = member(parent, kTemplateValue) && !underlying(parent).is_null();
    return options_.missing == TemplateOptions::kErrorInRecords && parent.is_object() && !is_scalar &&
           !parent.get_object().contains(kTemplateRecord);
  }
  std::unexpected<Error> missing_field_error(const Json& parent, const std::string& name) const {
    if (options_.missing == TemplateOptions::kKeyError && parent.is_object())
      return fail(Code::kInvalid, "map has no entry for key \"" + name + "\"");
    return fail(Code::kInvalid, "can't evaluate field " + name +
                                    (options_.type_name.empty() ? "" : " in type " + options_.type_name));
  }
  // Records the expression that an error message will name.
  void set_context(const Operand& operand, std::string text) {
    column_ = operand.column;
    context_ = std::move(text);
  }

  static std::string describe(const TemplateCommand& command) {
    std::string out;
    for (const auto& operand : command.operands) out += (out.empty() ? "" : " ") + describe(operand);
    return out.substr(0, 128);
  }
  static std::string describe(const Operand& operand) {
    if (operand.kind == Operand::kLiteral && operand.literal.is_string())
      return dump(operand.literal).substr(0, 128);
    std::string out = operand.kind == Operand::kDot ? "" : operand.name;
    for (const auto& name : operand.fields) out += "." + name;
    return (out.empty() ? "." : out).substr(0, 128);
  }

  const TemplateFunctions& functions_;
  const std::vector<Node>& nodes_;  // the top-level nodes, including definitions
  std::vector<std::pair<std::string, Json>> variables_;
  std::string out_;
  std::string context_;
  size_t work_bytes_ = 0, line_ = 1, column_ = 0, call_depth_ = 0;
  bool is_missing_ = false;  // the last selected field did not exist
  const TemplateOptions& options_;
};

}  // namespace

Result<Template> Template::parse(std::string name, std::string_view text, TemplateFunctions functions) {
  // "and" and "or" short-circuit, so evaluate_call() implements them instead of the function table.
  const auto is_function = [&](std::string_view function) {
    return function == "and" || function == "or" || functions.contains(function) ||
           template_builtins().contains(function);
  };
  auto nodes = parse_template(text, is_function);
  if (!nodes) return fail(Code::kInvalid, "template: " + name + ":" + nodes.error().message);
  Template out;
  out.name_ = std::move(name);
  out.functions_ = std::move(functions);
  out.nodes_ = std::make_shared<const std::vector<TemplateNode>>(std::move(*nodes));
  return out;
}

Result<std::string> Template::run(const Json& data, const TemplateOptions& options) const {
  TemplateExecutor executor(functions_, *nodes_, data, options);
  if (auto result = executor.execute_list(*nodes_, data); !result)
    return fail(Code::kInvalid, "template: " + name_ + ":" + executor.location() + ": executing \"" + name_ +
                                    "\" at <" + executor.context() + ">: " + result.error().message);
  return executor.take_output();
}

}  // namespace panal
