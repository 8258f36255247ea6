#include "sim/lifetimes/sender.h"

#include <fmt/format.h>

#include "project/home/prepare.h"
#include "sys/tls/sha256_digest.h"

namespace panal::lifetime_sim {

static constexpr int kMaxRounds = 10;

static bool uses_git(const DeployCommand& command) {
  return command.via == Via::kLaptopWithGit || command.via == Via::kFollowedGit;
}

InodesByPath list_offered_files(World& world, const DeployCommand& command) {
  InodesByPath files;
  if (command.via == Via::kBrowser || command.target) return files;
  const MemoryDisk& disk = command.via == Via::kHome ? world.disk : world.laptop;
  for (const auto& [path, file] : MemoryDisk::list_files(disk.find(command.directory), ""))
    if (path != "/.env" || !uses_git(command) || command.tracks_env) files[path.substr(1)] = file;
  return files;
}

static void add_content(project::Tree& tree, const Inode& file) {
  tree.contents[sha256_hex(file.content)] = base64_encode(file.content);
}

static project::Tree make_tree(const World& world, const DeployCommand& command, const InodesByPath& files) {
  project::Tree tree{.is_git = uses_git(command), .repository = uses_git(command) ? kProjectName : ""};
  tree.origin.copy = (command.via == Via::kHome ? "server:" : "laptop:") + command.directory;
  for (const auto& [path, file] : files) {
    const bool is_link = file->status.type == project::FileType::kLink;
    tree.versions[path] = (is_link ? "l" : "f") + sha256_hex(file->content);
    if (is_link || path == world.compose_file) add_content(tree, *file);
    if (file->status.is_private() && command.via != Via::kFollowedGit) tree.private_files.push_back(path);
    if (path == world.compose_file) tree.origin.time = file->status.modified.time_since_epoch() / 1s;
  }
  if (command.via == Via::kFollowedGit)
    tree.origin = {.copy = "git://repository/shop", .time = world.host.now.time_since_epoch() / 1s};
  return tree;
}

static project::Source make_source(const World& world, const DeployCommand& command) {
  project::Source source{.directory = command.directory, .working_dir = ".", .home = kPersonHome};
  if (command.token && command.token->empty()) source.removed_variables = {"TOKEN"};
  if (command.token && !command.token->empty()) source.set_variables = {{"TOKEN", *command.token}};
  if (world.compose_file != "compose.yaml") source.files = {world.compose_file};
  if (command.via == Via::kHome) {
    source.directory_id = world.disk.identify(command.directory);
    source.environment = {{"HOME", kPersonHome}};
  } else if (command.via == Via::kBrowser) {
    source.edit.emplace();
    for (const auto& [name, text] : command.edits) {
      const std::string seen = world.disk.text(command.directory + "/" + name);
      source.edit->files.push_back(
          {.name = name, .text = text, .version = seen.empty() ? "" : "f" + sha256_hex(seen)});
    }
  } else if (command.via != Via::kFollowedGit) {
    source.directory_id = world.laptop.identify(command.directory);
  }
  return source;
}

Outcome prepare(World& world, const Leader& leader, const DeployCommand& command) {
  project::PrepareRequest request{
      .project = command.project,
      .source = command.target ? project::Source() : make_source(world, command),
      .target = command.target,
      .directory = command.chosen_directory,
      .is_dry_run = command.is_dry_run,
      .pulls = command.pulls,
      .skips_checkpoint = command.skips_checkpoint,
      .returns_data = command.returns_data,
      .consent = {.accepts_printed = command.answer == Answer::kOnlyYesFlag,
                  .may_write = command.via == Via::kFollowedGit || command.via == Via::kBrowser}};
  leader.describe(request);
  // Most seeds skip the round that asks for credentials, which only repeats the plan.
  if (!command.is_dry_run && world.random.chance(0.8)) request.credentials = "{}";
  const InodesByPath files = list_offered_files(world, command);
  for (int round = 0; round < kMaxRounds; ++round) {
    Result<project::Preparation> plan = project::prepare_project(world.machine(), request);
    if (!plan) return {.error = plan.error()};
    if (!plan->missing_variables.empty()) return {.error = Error{Code::kInvalid, "a variable has no value"}};
    if (plan->needs_upload) {
      request.source.tree = make_tree(world, command, files);
      request.source.environment.reset();
    }
    for (const std::string& path : plan->needed_files) add_content(*request.source.tree, *files.at(path));
    if (plan->needs_upload || !plan->needed_files.empty()) continue;
    if (command.is_dry_run || (plan->questions.empty() && !plan->needs_credentials))
      return {.ending = Ending::kSucceeded, .plan = std::move(*plan)};
    if (!plan->questions.empty() && command.answer != Answer::kAgrees) return {.plan = std::move(*plan)};
    request.credentials = "{}";
    std::ranges::copy(plan->questions, std::back_inserter(request.consent.accepted));
  }
  world.expect(false, "the preparation keeps asking");
  return {};
}

static void note_plan(World& world, const Outcome& outcome) {
  if (outcome.error) return world.note("  refused: " + outcome.error->message);
  world.note("  in " + outcome.plan.directory +
             (outcome.plan.present ? ", with a revision for the present" : ""));
  for (const project::ContainerChange& change : outcome.plan.changes) {
    std::string line = fmt::format("  {} {}", name_of(change.action), change.service);
    for (const compose::FieldChange& field : change.fields) line += " " + field.field;
    world.note(line);
  }
  for (const std::string& line : outcome.plan.file_changes) world.note("  " + line);
  for (const project::DataChange& change : outcome.plan.data_changes)
    world.note(fmt::format("  {} {} {}", name_of(change.action), change.source, change.detail));
  for (const std::string& line : outcome.plan.warnings) world.note("  warning: " + line);
  for (const project::Consequence& consequence : outcome.plan.consequences) {
    world.note(fmt::format("  {}: {}", name_of(consequence.kind), consequence.text));
    world.count(fmt::format("consequence: {}", name_of(consequence.kind)));
  }
  if (outcome.ending == Ending::kRefused) world.note("  not agreed");
}

Outcome send(World& world, Leader& leader, const DeployCommand& command) {
  Outcome outcome = prepare(world, leader, command);
  note_plan(world, outcome);
  if (outcome.ending == Ending::kRefused) return outcome;
  if (outcome.plan.is_unchanged)
    outcome.ending = Ending::kUnchanged;
  else if (command.target)
    leader.roll_back(outcome);
  else
    leader.deploy(command.project, outcome);
  return outcome;
}

}  // namespace panal::lifetime_sim
