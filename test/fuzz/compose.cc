// Compose files: what is taken is shown in a form that gives the same project; what is refused says why. A
// line "%%" ends the file and begins an .env file.
#include "compose/print/config_hash.h"
#include "compose/print/print.h"
#include "compose/project.h"
#include "compose/stack/stack.h"
#include "fuzz.h"

using namespace panal;
using namespace panal::compose;

static Result<Project> project_of(const std::string& text, const std::string& variables) {
  Wish wish;
  wish.here = "/p";
  return load_project(wish, [&](const std::string& path) -> Result<std::string> {
    if (path == "/p/compose.yaml") return text;
    if (path == "/p/.env") return variables;
    return fail(Code::kNotFound, "none");
  });
}

// The file is merged with itself, and the .env file is also available as the env_file "e".
static void load_as_stack(const std::string& text, const std::string& variables) {
  Wish wish;
  wish.here = "/p";
  wish.files = {"compose.yaml", "compose.yaml"};
  const auto stack = load_stack(wish, [&](const std::string& path) -> Result<std::string> {
    if (path == "/p/compose.yaml") return text;
    if (path == "/p/.env" || path == "/p/e") return variables;
    return fail(Code::kNotFound, "none");
  });
  MUST(stack || !stack.error().message.empty());
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string all(as_text(data, size));
  const size_t end = all.find("\n%%\n");
  const std::string variables = end == std::string::npos ? "" : all.substr(end + 4);
  load_as_stack(all.substr(0, end), variables);
  const auto project = project_of(all.substr(0, end), variables);
  if (!project) {
    MUST(!project.error().message.empty());
    return 0;
  }
  for (const YamlEntry& service : project->section("services").entries)
    MUST(hashed_service(service.value).starts_with("{"));
  const std::string shown = as_yaml(shown_model(project->model, ShownAs::kYaml));
  const auto again = project_of(shown, "");
  MUST(again);
  MUST(as_yaml(shown_model(again->model, ShownAs::kYaml)) == shown);
  return 0;
}
