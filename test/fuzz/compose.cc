// Fuzzes Compose files. An accepted project must round-trip through its rendered form, and an error must have
// a message. A line with "%%" separates the Compose file from an .env file.
#include "compose/print/config_hash.h"
#include "compose/print/print.h"
#include "compose/project.h"
#include "compose/stack/stack.h"
#include "fuzz.h"
#include "project/model/requests.h"
#include "project/model/services.h"
#include "project/placement/parts.h"

using namespace panal;
using namespace panal::compose;

static Result<Project> load_as_project(const std::string& text, const std::string& variables) {
  LoadOptions options;
  options.working_dir = "/p";
  return load_project(options, [&](const std::string& path) -> Result<std::string> {
    if (path == "/p/compose.yaml") return text;
    if (path == "/p/.env") return variables;
    return fail(Code::kNotFound, "none");
  });
}

// The file is merged with itself, and the .env file is also available as the env_file "e".
static void load_as_stack(const std::string& text, const std::string& variables) {
  LoadOptions options;
  options.working_dir = "/p";
  options.files = {"compose.yaml", "compose.yaml"};
  const auto stack = load_stack(options, [&](const std::string& path) -> Result<std::string> {
    if (path == "/p/compose.yaml") return text;
    if (path == "/p/.env" || path == "/p/e") return variables;
    return fail(Code::kNotFound, "none");
  });
  MUST(stack || !stack.error().message.empty());
}

static void split_into_parts(const Project& project) {
  const auto is_known = [](const std::string& name) { return name.size() % 2 == 0; };
  const auto read_files = [](const std::string&) {
    return std::optional(std::vector{SmallFile{"a", "YQ=="}});
  };
  const Digest digest = [](std::string_view text) { return std::string(text); };
  const auto places = place_services(project, ProjectForm::kWithHome, {is_known, is_known, read_files});
  if (!places) return;
  const ProjectOrder order = order_parts(project, *places);
  const SwarmPart swarm = make_swarm_part(project, *places, ProjectForm::kWithHome, digest);
  MUST(swarm.project.section("services").entries.size() == order.swarm_services.size());
  size_t count = order.swarm_services.size();
  for (const HomeStep& step : order.home_steps) count += step.services.size();
  project::Release release{.swarm_services = order.swarm_services};
  if (project::resolve_services(project, {}, release))
    for (const project::ResolvedService& service : release.services) {
      MUST(project::describe_home_service(project, service, "").name == service.name);
      MUST(project::make_request(service, 1, {}, {}).contains("HostConfig"));
    }
  MUST(count == project.section("services").entries.size());
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string input(as_text(data, size));
  const size_t end = input.find("\n%%\n");
  const std::string variables = end == std::string::npos ? "" : input.substr(end + 4);
  load_as_stack(input.substr(0, end), variables);
  const auto project = load_as_project(input.substr(0, end), variables);
  if (!project) {
    MUST(!project.error().message.empty());
    return 0;
  }
  for (const YamlEntry& service : project->section("services").entries)
    MUST(service_hash_input(service.value).starts_with("{"));
  split_into_parts(*project);
  const std::string rendered = to_yaml(printable_model(project->model, OutputFormat::kYaml));
  const auto reparsed = load_as_project(rendered, "");
  MUST(reparsed);
  MUST(to_yaml(printable_model(reparsed->model, OutputFormat::kYaml)) == rendered);
  return 0;
}
