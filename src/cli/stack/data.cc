#include "cli/stack/data.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/deploy/home_session.h"
#include "cli/deploy/report.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/stack/wait.h"
#include "client/backups.h"
#include "client/swarm.h"

namespace panal::cli {

std::vector<std::string> NodeData::list_mounts() const {
  std::vector<std::string> mounts;
  std::ranges::transform(set.copies, std::back_inserter(mounts), deploy::format_mount_source,
                         &project::DataCopy::source);
  return mounts;
}

static Result<> add_data_of_node(const compose::Context& ctx, const std::string& node_id,
                                 const std::string& node, DataList& list) {
  // Each operation needs the name of a project, but this one ignores it.
  const project::OperationRequest request{ProjectAction::kData, "all"};
  TRY(const Json response, deploy::call_home(ctx, node_id, "operate", encode_json(request)));
  TRY(auto sets, from_json<std::vector<project::ListedData>>(array_at(response, {"Data"})));
  for (project::ListedData& listed : sets) list.sets.push_back({std::move(listed), node_id, node});
  return {};
}

Result<DataList> collect_data(const compose::Context& ctx) {
  DataList list;
  TRY(const client::LocalNodeInfo local, ctx.client.swarm().local_node());
  TRYV(add_data_of_node(ctx, "", local.hostname, list));
  TRY(const auto nodes, local.is_manager ? ctx.client.nodes().list() : std::vector<client::NodeInfo>());
  for (const client::NodeInfo& node : nodes) {
    if (node.id == local.node_id) continue;
    const Result<> added = node.state == "ready" ? add_data_of_node(ctx, node.id, node.hostname, list)
                                                 : fail(Code::kUnavailable, "it is not ready");
    if (!added)
      list.warnings.push_back(
          to_utf8("node " + node.hostname + " has not listed its data: " + added.error().message));
  }
  std::ranges::sort(list.sets, {},
                    [](const NodeData& data) { return std::pair(data.project, -data.set.time); });
  return list;
}

Result<> remove_data_on_node(const compose::Context& ctx, const std::string& node_id,
                             const std::string& project, const std::string& id) {
  // A restore that fails returns this data. A worker, or a swarm without a leader, must still be able to make
  // room.
  const auto restore = client::BackupApi(ctx.client).project_status(project);
  if (restore && restore->position.step != project_restore::Step::kEnded && id.ends_with(restore->stamp))
    return fail(Code::kConflict, "the restore of project " + project + " has not ended, and needs " + id);
  // Only a stack can have capital letters, and an operation takes none.
  const project::OperationRequest request{
      .action = ProjectAction::kRemoveData, .project = lower(project), .data_id = id};
  TRYV(deploy::call_home(ctx, node_id, "operate", encode_json(request)));
  return {};
}

// Returns the sets of the project that the first argument names, or all without one.
static Result<std::vector<NodeData>> select_data(const Session& session) {
  TRY(DataList list, collect_data({session.client, session.config, session.bin_dir, session.connection}));
  for (const std::string& warning : list.warnings) print_stack_warning(escape_control_characters(warning));
  if (const std::vector<std::string>& words = session.args.positional; !words.empty())
    std::erase_if(list.sets, [&words](const NodeData& data) { return data.project != words[0]; });
  return std::move(list.sets);
}

static std::string format_data_size(const NodeData& data) {
  return format_size(static_cast<double>(data.set.count_bytes()), 3);
}

Result<int> list_stack_data(Session& session) {
  TRY(const std::vector<NodeData> sets, select_data(session));
  std::vector<JsonObject> rows;
  rows.reserve(sets.size());
  for (const NodeData& data : sets)
    rows.push_back({{"CreatedAt", format_go_time(data.time())},
                    {"CreatedSince", format_time_since(data.time()) + " ago"},
                    {"ID", data.set.id},
                    {"Kind", name_of(data.set.state)},
                    {"Mounts", join(data.list_mounts(), ", ")},
                    {"Node", data.node},
                    {"Project", data.project},
                    {"Size", format_data_size(data)}});
  const ListSpec list_spec{.go_type = "*stack.dataContext",
                           .columns = {{"PROJECT", "Project"},
                                       {"NODE", "Node"},
                                       {"ID", "ID"},
                                       {"KIND", "Kind"},
                                       {"CREATED", "CreatedSince"},
                                       {"SIZE", "Size"},
                                       {"MOUNTS", "Mounts"}},
                           .extra_columns = {{"CREATED AT", "CreatedAt"}}};
  return print_list(session, list_spec, rows);
}

static std::string describe_removal(const NodeData& data) {
  return fmt::format("This permanently deletes {} on {}: {} of {} from {} ago, {}.", data.set.id, data.node,
                     format_data_size(data), join(data.list_mounts(), ", "),
                     lower(format_time_since(data.time())),
                     data.set.state == project::DataSet::State::kSetAside
                         ? "which was set aside and may have the only copy of some writes"
                         : "which a rollback with --data needs");
}

Result<int> remove_stack_data(Session& session) {
  const std::string& name = session.args.positional[0];
  const std::span<const std::string> ids = std::span(session.args.positional).subspan(1);
  TRY(std::vector<NodeData> sets, select_data(session));
  std::erase_if(sets, [&ids](const NodeData& data) { return std::ranges::count(ids, data.set.id) == 0; });
  for (const std::string& id : ids)
    if (std::ranges::none_of(sets, [&id](const NodeData& data) { return data.set.id == id; }))
      return fail(
          Code::kNotFound,
          fmt::format("nothing was deleted, because \"panal stack data ls {}\" does not list {}", name, id));

  std::vector<std::string> statements;
  std::ranges::transform(sets, std::back_inserter(statements), describe_removal);
  if (!session.args.get_bool("force")) TRYV(deploy::ask_to_continue(statements, "--force"));
  const compose::Context ctx{session.client, session.config, session.bin_dir, session.connection};
  for (const NodeData& data : sets) {
    TRYV(remove_data_on_node(ctx, data.node_id, name, data.set.id));
    print_escaped_line(data.set.id);
  }
  return 0;
}

}  // namespace panal::cli
