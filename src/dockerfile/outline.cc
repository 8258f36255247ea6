#include "dockerfile/outline.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/text.h"
#include "dockerfile/mounts.h"

namespace panal {

namespace {

// Finds descriptions in the comments above instructions.
class Descriptions {
 public:
  explicit Descriptions(std::string_view text) : lines_(split(text, '\n')) {}
  std::string find(const std::string& name, int line) const {
    if (name.empty()) return "";
    // `line` counts from 1, so the search starts at the line above it and moves up through the comments.
    for (int index = line - 2; index >= 0 && index < static_cast<int>(lines_.size()); --index) {
      std::string_view comment = trim(lines_[static_cast<size_t>(index)]);
      if (!comment.starts_with('#')) break;
      comment = trim(comment.substr(1));
      if (comment.starts_with(name + " ")) return std::string(trim(comment.substr(name.size())));
    }
    return "";
  }

 private:
  std::vector<std::string> lines_;
};

// Collects the parameters of the target stage and of the stages that it depends on.
class OutlineBuilder {
 public:
  OutlineBuilder(const Dockerfile& file, std::string_view text, const BuildPlan& plan,
                 const Variables& globals, const Variables& build_args)
      : file_(file), plan_(plan), globals_(globals), build_args_(build_args), descriptions_(text) {}

  Result<Outline> run() {
    const Stage& target = file_.stages[plan_.target];
    outline_.name = target.name;
    outline_.description = descriptions_.find(target.name, target.from.line);
    for (size_t i = 0; i < plan_.stages.size(); ++i) {
      if (!plan_.stages[i].needed) continue;
      TRYV(add_global_args(file_.stages[i]));
      TRYV(add_stage(i));
    }
    for (auto* list : {&outline_.arguments, &outline_.secrets, &outline_.ssh_keys})
      std::ranges::stable_sort(*list, {}, &OutlineEntry::line);
    return std::move(outline_);
  }

 private:
  // A global argument is listed only if a needed stage uses it in its base or platform.
  Result<> add_global_args(const Stage& stage) {
    std::set<std::string> referenced;
    const auto lookup = [&](const std::string& name) {
      referenced.insert(name);
      return globals_(name);
    };
    TRYV(expand_word(stage.from.args.empty() ? "" : stage.from.args[0], file_.escape, lookup));
    TRYV(expand_word(stage.from.flag("platform"), file_.escape, lookup));
    for (const auto& instruction : file_.arguments)
      for (const auto& [name, value] : instruction.pairs)
        if (referenced.contains(name)) add_argument(name, globals_(name), instruction.line);
    return {};
  }

  void add_argument(const std::string& name, const std::optional<std::string>& value, int line) {
    if (arguments_.insert(name).second)
      outline_.arguments.push_back({name, descriptions_.find(name, line), value.value_or(""), false, line});
  }

  // Lists the arguments, secrets and SSH keys of a stage. It tracks ARG and ENV values, because mounts and
  // later defaults can refer to them.
  Result<> add_stage(size_t index) {
    auto& variables = variables_[index];
    if (const auto base = plan_.stages[index].base_stage) variables = variables_[*base];
    const Variables lookup = variables_from(variables);
    for (const auto& step : file_.stages[index].steps) {
      if (step.keyword == Keyword::kArg) {
        for (size_t i = 0; i < step.pairs.size(); ++i) {
          const auto& [name, text] = step.pairs[i];
          // --build-arg takes precedence over the default, and that over a global ARG of the same name.
          std::optional<std::string> value = build_args_(name);
          if (!value && step.has_value[i]) {
            TRY(value, expand_word(text, file_.escape, lookup));
          }
          if (!value) value = globals_(name);
          if (value) variables[name] = *value;
          add_argument(name, value, step.line);
        }
      } else if (step.keyword == Keyword::kEnv) {
        for (const auto& [name, text] : step.pairs) {
          TRY(variables[name], expand_word(text, file_.escape, lookup));
        }
      } else if (step.keyword == Keyword::kRun) {
        TRYV(add_mounts(step, lookup));
      }
    }
    return {};
  }

  Result<> add_mounts(const Instruction& step, const Variables& lookup) {
    for (const auto& [flag, value] : step.flags) {
      if (flag != "mount") continue;
      TRY(const std::string text, expand_word(value, file_.escape, lookup));
      TRY(const RunMount mount, parse_run_mount(text));
      if (mount.type == RunMount::Type::kSecret && secrets_.insert(secret_id(mount)).second)
        outline_.secrets.push_back({secret_id(mount), "", "", mount.required, step.line});
      const std::string key = mount.id.empty() ? "default" : mount.id;
      if (mount.type == RunMount::Type::kSsh && ssh_keys_.insert(key).second)
        outline_.ssh_keys.push_back({key, "", "", mount.required, step.line});
    }
    return {};
  }

  const Dockerfile& file_;
  const BuildPlan& plan_;
  const Variables &globals_, &build_args_;
  const Descriptions descriptions_;
  std::map<size_t, std::map<std::string, std::string>> variables_;  // by stage
  std::set<std::string> arguments_, secrets_, ssh_keys_;
  Outline outline_;
};

}  // namespace

Result<Outline> make_outline(const Dockerfile& file, std::string_view text, const BuildPlan& plan,
                             const Variables& globals, const Variables& build_args) {
  return OutlineBuilder(file, text, plan, globals, build_args).run();
}

std::vector<TargetEntry> list_targets(const Dockerfile& file, std::string_view text) {
  const Descriptions descriptions(text);
  std::vector<TargetEntry> out;
  out.reserve(file.stages.size());
  for (const auto& stage : file.stages)
    out.push_back({stage.name, descriptions.find(stage.name, stage.from.line), stage.base,
                   stage.from.flag("platform"), &stage == &file.stages.back(), stage.from.line});
  return out;
}

}  // namespace panal
