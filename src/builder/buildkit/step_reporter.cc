#include "builder/buildkit/step_reporter.h"

#include "base/text.h"
#include "builder/buildkit/errors.h"

namespace panal {

std::string expand_for_display(std::string_view text, const Variables& variables) {
  const auto is_name_char = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  };
  std::string out;
  // `literal` is set inside single quotes, where nothing expands, and `quoted` inside double quotes.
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
      while (to < text.size() && is_name_char(text[to])) ++to;
      const bool is_simple_variable = to > from && (!braces || text.substr(to).starts_with('}'));
      if (const auto value =
              is_simple_variable ? variables(std::string(text.substr(from, to - from))) : std::nullopt) {
        out += *value;
        // The loop continues after the closing brace, or else after the last character of the name.
        i = to - !braces;
        continue;
      }
    }
    out += c;
  }
  return out;
}

static bool has_vertex(const Instruction& step) {
  return step.keyword == Keyword::kRun || step.keyword == Keyword::kCopy || step.keyword == Keyword::kAdd ||
         step.keyword == Keyword::kWorkdir;
}

void BuildKitStepReporter::on_plan(const Dockerfile& file, const BuildPlan& plan) {
  for (size_t i = 0; i < file.stages.size(); ++i) {
    const Stage& stage = file.stages[i];
    StageProgress state;
    // An unnamed stage is labeled by its index, unless it is the only stage.
    state.label = platform_ + (!stage.name.empty()      ? stage.name + " "
                               : file.stages.size() > 1 ? "stage-" + std::to_string(i) + " "
                                                        : "");
    state.has_from_vertex = !plan.stages[i].base_stage && plan.stages[i].base != "scratch";
    state.step_count = state.has_from_vertex;
    for (const auto& step : stage.steps) state.step_count += has_vertex(step);
    stages_.push_back(std::move(state));
  }
}

// A warning must belong to a vertex, so it gets one of its own.
Task<void> BuildKitStepReporter::on_warning(std::string text) {
  const std::string id = progress_.start_vertex("[internal] load build definition");
  progress_.warn(id, text);
  progress_.finish_vertex(id);
  co_return;
}

Task<void> BuildKitStepReporter::on_step_started(size_t stage, int, const Instruction& step,
                                                 const Variables& variables) {
  StageProgress& state = stages_.at(stage);
  if (!(step.keyword == Keyword::kFrom ? state.has_from_vertex : has_vertex(step))) co_return;
  const std::string number = std::to_string(++state.current_step) + "/" + std::to_string(state.step_count);
  state.vertex = state.log_vertex =
      progress_.start_vertex("[" + state.label + number + "] " + expand_for_display(step.text, variables));
}

Task<void> BuildKitStepReporter::on_cache_hit(size_t stage) {
  progress_.mark_cached(stages_.at(stage).vertex);
  co_return;
}

Task<void> BuildKitStepReporter::on_output(size_t stage, int stream, std::string data) {
  return progress_.log(stages_.at(stage).log_vertex, stream, std::move(data));
}

// This cannot suspend, so it drops updates while the buffer is full.
void BuildKitStepReporter::on_progress(size_t stage, const ProgressLine& line) {
  const std::string& vertex = stages_.at(stage).vertex;
  if (!vertex.empty() && !progress_.is_full()) progress_.report_layer(vertex, "layer", line);
}

Task<void> BuildKitStepReporter::on_step_finished(size_t stage, std::string) {
  progress_.finish_vertex(std::exchange(stages_.at(stage).vertex, ""));
  co_return;
}

void BuildKitStepReporter::on_stage_failed(size_t stage, const BuildFailure& failure) {
  const bool is_cancelled = failure.error.code == Code::kCancelled;
  progress_.finish_vertex(std::exchange(stages_.at(stage).vertex, ""),
                          is_cancelled ? "context canceled" : buildkit_message(failure));
}

}  // namespace panal
