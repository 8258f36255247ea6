#include "build/buildkit/step_reporter.h"

#include "base/text.h"

namespace panal {

std::string shown_text(std::string_view text, const Variables& variables) {
  const auto in_name = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  };
  std::string out;
  bool literal = false, quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"' && !literal) quoted = !quoted;
    if (c == '\'' && !quoted) literal = !literal;
    if (c == '\\' && i + 1 < text.size()) {
      out += text.substr(i++, 2);
      continue;
    }
    if (c == '$' && !literal) {
      const bool braces = text.substr(i + 1).starts_with('{');
      const size_t from = i + 1 + braces;
      size_t to = from;
      while (to < text.size() && in_name(text[to])) ++to;
      const bool whole = to > from && (!braces || text.substr(to).starts_with('}'));
      if (const auto value = whole ? variables(std::string(text.substr(from, to - from))) : std::nullopt) {
        out += *value;
        i = to - !braces;
        continue;
      }
    }
    out += c;
  }
  return out;
}

static bool has_vertex(const Instruction& step) {
  return step.word == Word::kRun || step.word == Word::kCopy || step.word == Word::kAdd ||
         step.word == Word::kWorkdir;
}

void KitSteps::plan(const Dockerfile& file, const BuildPlan& plan) {
  for (size_t i = 0; i < file.stages.size(); ++i) {
    const Stage& stage = file.stages[i];
    StageView view;
    view.label = platform_ + (!stage.name.empty()      ? stage.name + " "
                              : file.stages.size() > 1 ? "stage-" + std::to_string(i) + " "
                                                       : "");
    view.shown = !plan.stages[i].base_stage && plan.stages[i].base != "scratch";
    view.steps = view.shown;
    for (const auto& step : stage.steps) view.steps += has_vertex(step);
    stages_.push_back(std::move(view));
  }
}

Task<void> KitSteps::warning(std::string text) {
  const std::string id = progress_.open("[internal] load build definition");
  progress_.warn(id, text);
  progress_.done(id);
  co_return;
}

Task<void> KitSteps::begin(size_t stage, int, const Instruction& step, const Variables& variables) {
  StageView& view = stages_.at(stage);
  if (!(step.word == Word::kFrom ? view.shown : has_vertex(step))) co_return;
  const std::string number = std::to_string(++view.at) + "/" + std::to_string(view.steps);
  view.vertex = view.last =
      progress_.open("[" + view.label + number + "] " + shown_text(step.text, variables));
}

Task<void> KitSteps::cached(size_t stage) {
  progress_.is_cached(stages_.at(stage).vertex);
  co_return;
}

Task<void> KitSteps::output(size_t stage, int stream, std::string data) {
  return progress_.log(stages_.at(stage).last, stream, std::move(data));
}

void KitSteps::progress(size_t stage, const ProgressLine& line) {
  const std::string& vertex = stages_.at(stage).vertex;
  if (!vertex.empty() && !progress_.is_full()) progress_.layer(vertex, "layer", line);
}

Task<void> KitSteps::end(size_t stage, std::string) {
  progress_.done(std::exchange(stages_.at(stage).vertex, ""));
  co_return;
}

void KitSteps::failed(size_t stage, const Error& error) {
  if (stage >= stages_.size()) return;
  progress_.done(std::exchange(stages_[stage].vertex, ""),
                 error.code == Code::kCancelled ? "context canceled" : progress_.words(error));
}

}  // namespace panal
