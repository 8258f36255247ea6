#include <algorithm>
#include <array>

#include "base/suggest.h"
#include "base/text.h"
#include "dockerfile/lint/rules.h"

namespace panal {

namespace {

struct Rule {
  std::string_view name, description;
  bool of_the_file = false;   // a comment above one instruction does not turn it off
  bool experimental = false;  // off unless it is asked for
};

constexpr std::array<Rule, 22> kRules{{
    {"StageNameCasing", "Stage names should be lowercase"},
    {"FromAsCasing", "The 'as' keyword should match the case of the 'from' keyword"},
    {"NoEmptyContinuation", "Empty continuation lines will become errors in a future release", true},
    {"ConsistentInstructionCasing",
     "All commands within the Dockerfile should use the same casing (either upper or lower)", true},
    {"DuplicateStageName", "Stage names should be unique", true},
    {"ReservedStageName", "Reserved words should not be used as stage names", true},
    {"JSONArgsRecommended",
     "JSON arguments recommended for ENTRYPOINT/CMD to prevent unintended behavior related to OS signals"},
    {"MaintainerDeprecated",
     "The MAINTAINER instruction is deprecated, use a label instead to define an image author"},
    {"UndefinedArgInFrom", "FROM command must use declared ARGs"},
    {"WorkdirRelativePath",
     "Relative workdir without an absolute workdir declared within the build can have unexpected results if "
     "the base image changes"},
    {"UndefinedVar", "Variables should be defined before their use"},
    {"MultipleInstructionsDisallowed",
     "Multiple instructions of the same type should not be used in the same stage"},
    {"LegacyKeyValueFormat", "Legacy key/value format with whitespace separator should not be used"},
    {"InvalidBaseImagePlatform", "Base image platform does not match expected target platform", true},
    {"RedundantTargetPlatform",
     "Setting platform to predefined $TARGETPLATFORM in FROM is redundant as this is the default behavior"},
    {"SecretsUsedInArgOrEnv", "Sensitive data should not be used in the ARG or ENV commands"},
    {"InvalidDefaultArgInFrom", "Default value for global ARG results in an empty or invalid base image name",
     true},
    {"FromPlatformFlagConstDisallowed", "FROM --platform flag should not use a constant value"},
    {"CopyIgnoredFile", "Attempting to Copy file that is excluded by .dockerignore"},
    {"InvalidDefinitionDescription",
     "Comment for build stage or argument should follow the format: `# <arg/stage name> <description>`. If "
     "this is not intended to be a description comment, add an empty line or comment between the "
     "instruction and the comment.",
     false, true},
    {"ExposeProtoCasing", "Protocol in EXPOSE instruction should be lowercase"},
    {"ExposeInvalidFormat",
     "IP address and host-port mapping should not be used in EXPOSE instruction. This will become an error "
     "in a future release"},
}};

bool names(const std::set<std::string>& list, std::string_view rule) {
  return list.contains("all") || list.contains(std::string(rule));
}

}  // namespace

LintWarnings::LintWarnings(const DockerfileSource& source, const LintOptions& options) : options_(options) {
  for (const auto& line : source.lines) {
    const auto words = dockerfile_words(line.text, source.escape);
    written_[line.line] = words.empty() ? "" : words[0];
    for (const auto& comment : line.comments) {
      const auto value = check_directive(comment);
      if (value.empty()) continue;
      if (auto own = read_lint_options(value)) beside_[line.line] = std::move(*own);
      break;
    }
  }
}

std::string LintWarnings::meant(const std::string& name, const std::vector<std::string>& known) {
  if (!suggests()) return "";
  ++suggestions_;
  return nearest_word(name, known);
}

std::string LintWarnings::written(int line) const {
  const auto it = written_.find(line);
  return it == written_.end() ? "" : it->second;
}

void LintWarnings::add(std::string_view rule, int line, std::string text, int shown) {
  const Rule& known = *std::ranges::find(kRules, rule, &Rule::name);
  static const LintOptions kNothing;
  const auto beside = beside_.find(line);
  const LintOptions& own = known.of_the_file || beside == beside_.end() ? kNothing : beside->second;
  const bool wanted = known.experimental ? names(options_.experimental, rule) || names(own.experimental, rule)
                                         : !names(options_.skip, rule) && !names(own.skip, rule);
  if (!wanted) return;
  out_.push_back({std::string(rule), std::move(text), std::string(known.description), shown ? shown : line});
}

std::vector<LintWarning> LintWarnings::take() {
  std::ranges::stable_sort(out_, {}, &LintWarning::line);
  return std::move(out_);
}

}  // namespace panal
