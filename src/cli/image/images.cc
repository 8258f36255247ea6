// Implements the image commands ls, history, tag, rm, inspect and search.
#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "cli/container/list.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/image/commands.h"
#include "cli/image/reference.h"

namespace panal::cli {

std::string image_path(const std::string& name, std::string_view rest) {
  return "/images/" + url_encode(name) + std::string(rest);
}

JsonObject image_row(const Json& image, const std::string& repository, const std::string& tag,
                     const std::string& digest, bool no_trunc) {
  const std::string id = string_at(image, {"Id"});
  const WallTime created{std::chrono::seconds(int_at(image, {"Created"}))};
  const auto size = static_cast<double>(int_at(image, {"Size"}));
  const int64_t containers = int_at(image, {"Containers"}), shared = int_at(image, {"SharedSize"});
  return {
      {"Containers", containers < 0 ? "N/A" : std::to_string(containers)},
      {"CreatedAt", format_go_time(created)},
      {"CreatedSince", format_time_since(created) + " ago"},
      {"Digest", digest},
      {"ID", no_trunc ? id : short_id(id)},
      {"Repository", repository},
      {"SharedSize", shared < 0 ? "N/A" : format_size(static_cast<double>(shared), 4)},
      {"Size", format_size(size, 3)},
      {"Tag", tag},
      {"UniqueSize", shared < 0 ? "N/A" : format_size(size - static_cast<double>(shared), 4)},
      {"VirtualSize", format_size(size, 4)},
  };
}

// Adds one row per tag. With `show_digests`, it adds one row per tag and digest.
static void add_image_rows(std::vector<JsonObject>& rows, const Json& image, bool show_digests,
                           bool no_trunc) {
  std::map<std::string, std::vector<std::string>> tags, repo_digests;
  for (const auto& name : array_at(image, {"RepoTags"}))
    if (const ImageReference reference = split_reference(str(name)); reference.repository != "<none>")
      tags[reference.repository].push_back(reference.tag);
  for (const auto& name : array_at(image, {"RepoDigests"}))
    if (const ImageReference reference = split_reference(str(name)); reference.repository != "<none>")
      repo_digests[reference.repository].push_back(reference.digest);
  const auto add = [&](const std::string& repository, const std::string& tag, const std::string& digest) {
    rows.push_back(image_row(image, repository, tag, digest, no_trunc));
  };
  for (const auto& [repository, values] : tags)
    for (const auto& tag : values) {
      const auto found = repo_digests.find(repository);
      if (!show_digests || found == repo_digests.end()) {
        add(repository, tag, "<none>");
        continue;
      }
      for (const auto& digest : found->second) add(repository, tag, digest);
    }
  for (const auto& [repository, values] : repo_digests)
    if (!tags.contains(repository))
      for (const auto& digest : values) add(repository, "<none>", digest);
  if (tags.empty() && repo_digests.empty()) add("<none>", "<none>", "<none>");
}

static ListSpec image_list_spec(bool show_digests) {
  ListSpec list_spec{.config_key = "imagesFormat",
                     .go_type = "*formatter.imageContext",
                     .columns = {{"REPOSITORY", "Repository"},
                                 {"TAG", "Tag"},
                                 {"IMAGE ID", "ID"},
                                 {"CREATED", "CreatedSince"},
                                 {"SIZE", "Size"}},
                     .extra_columns = {{"DIGEST", "Digest"},
                                       {"CREATED AT", "CreatedAt"},
                                       {"CONTAINERS", "Containers"},
                                       {"SIZE", "VirtualSize"},
                                       {"SHARED SIZE", "SharedSize"},
                                       {"UNIQUE SIZE", "UniqueSize"}},
                     .raw_template =
                         "repository: {{.Repository}}\ntag: {{.Tag}}\nimage_id: {{.ID}}\ncreated_at: "
                         "{{.CreatedAt}}\nvirtual_size: {{.Size}}\n"};
  if (show_digests) list_spec.columns.insert(list_spec.columns.begin() + 2, {"DIGEST", "Digest"});
  return list_spec;
}

Result<int> list_images(Session& session) {
  Args args = session.args;
  if (!args.positional.empty())
    args.add({"filter", 0, FlagType::kFilter, ""}, "reference=" + args.positional[0]);
  std::string path = "/images/json?all=" + std::string(args.get_bool("all") ? "1" : "0");
  if (const std::string filters = encode_filters(args); !filters.empty()) path += "&filters=" + filters;
  if (args.get_bool("tree")) path += "&manifests=1";
  TRY(const Json response, session.client.get(path));
  if (args.get_bool("tree")) return show_image_tree(session, response);
  const bool show_digests =
      args.get_bool("digests") || resolve_list_format(session, image_list_spec(false)).contains(".Digest");
  std::vector<JsonObject> rows;
  for (const auto& image : array_at(response, {}))
    add_image_rows(rows, image, show_digests, args.get_bool("no-trunc"));
  return print_list(session, image_list_spec(args.get_bool("digests")), rows);
}

Result<int> show_history(Session& session) {
  TRY(const Json response, session.client.get(image_path(session.args.positional[0],
                                                         "/history?" + make_platform_query(session.args))));
  const bool no_trunc = session.args.get_bool("no-trunc"), human = session.args.get_bool("human");
  std::vector<JsonObject> rows;
  for (const auto& layer : array_at(response, {})) {
    const std::string id = string_at(layer, {"Id"}), created_by = string_at(layer, {"CreatedBy"});
    const WallTime created{std::chrono::seconds(int_at(layer, {"Created"}))};
    const int64_t size = int_at(layer, {"Size"});
    std::string command;
    for (const char c : created_by) command += c == '\t' ? ' ' : c;
    rows.push_back(
        {{"Comment", string_at(layer, {"Comment"})},
         {"CreatedAt", format_local_rfc3339(created)},
         {"CreatedBy", no_trunc ? command : ellipsize(command, 45)},
         {"CreatedSince", human ? format_time_since(created) + " ago" : format_local_rfc3339(created)},
         {"ID", no_trunc ? id : short_id(id)},
         {"Size", human ? format_size(static_cast<double>(size), 3) : std::to_string(size)}});
  }
  ListSpec list_spec{.go_type = "*history.historyContext",
                     .columns = {{"IMAGE", "ID"},
                                 {human ? "CREATED" : "CREATED AT", "CreatedSince"},
                                 {"CREATED BY", "CreatedBy"},
                                 {"SIZE", "Size"},
                                 {"COMMENT", "Comment"}},
                     .extra_columns = {{"CREATED AT", "CreatedAt"}}};
  return print_list(session, list_spec, rows);
}

Result<int> tag_image(Session& session) {
  const ImageReference to = split_reference(session.args.positional[1]);
  TRYV(session.client.call(
      "POST", image_path(session.args.positional[0],
                         "/tag?repo=" + url_encode(to.repository) + "&tag=" + url_encode(to.tag))));
  return 0;
}

Result<int> remove_images(Session& session) {
  std::string query = std::string("?force=") + (session.args.get_bool("force") ? "1" : "0") +
                      "&noprune=" + (session.args.get_bool("no-prune") ? "1" : "0") +
                      make_platform_query(session.args, "platforms");
  std::vector<std::string> errors;
  bool only_missing = true;
  for (const auto& name : session.args.positional) {
    const auto response = session.client.call("DELETE", image_path(name, query));
    const auto deletions = response ? parse_json(*response) : Result<Json>(fail(response.error()));
    if (!deletions) {
      only_missing &= deletions.error().code == Code::kNotFound;
      errors.push_back(deletions.error().message);
      continue;
    }
    if (!deletions->is_array()) continue;
    for (const auto& item : deletions->get_array()) {
      const std::string deleted = string_at(item, {"Deleted"});
      std::puts(escape_control_characters(deleted.empty() ? "Untagged: " + string_at(item, {"Untagged"})
                                                          : "Deleted: " + deleted)
                    .c_str());
    }
  }
  std::fflush(stdout);
  for (const auto& error : errors) print_error(error);
  return errors.empty() || (session.args.get_bool("force") && only_missing) ? 0 : 1;
}

Result<int> inspect_images(Session& session) {
  const std::string query = "/json?" + make_platform_query(session.args);
  return run_inspect(session,
                     [&](const std::string& name) { return session.client.get(image_path(name, query)); });
}

Result<int> search_images(Session& session) {
  std::string path = "/images/search?term=" + url_encode(session.args.positional[0]);
  if (session.args.has("limit")) path += "&limit=" + session.args.get("limit");
  if (const std::string filters = encode_filters(session.args); !filters.empty())
    path += "&filters=" + filters;
  TRY(const Json response, session.client.get(path));
  std::vector<Json> results(array_at(response, {}).begin(), array_at(response, {}).end());
  std::ranges::stable_sort(results, std::greater<>(),
                           [](const Json& image) { return int_at(image, {"star_count"}); });
  const bool json = session.args.get("format") == "json";
  std::vector<JsonObject> rows;
  for (const auto& image : results) {
    std::string description = string_at(image, {"description"});
    std::ranges::replace_if(description, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    const bool official = string_at(image, {"is_official"}) == "true";
    const std::string official_mark = json ? (official ? "true" : "false") : official ? "[OK]" : "";
    rows.push_back(
        {{"Description", session.args.get_bool("no-trunc") ? description : ellipsize(description, 45)},
         {"IsAutomated", json ? "false" : ""},
         {"IsOfficial", official_mark},
         {"Name", string_at(image, {"name"})},
         {"StarCount", std::to_string(int_at(image, {"star_count"}))}});
  }
  const ListSpec list_spec{.go_type = "*search.searchContext",
                           .columns = {{"NAME", "Name"},
                                       {"DESCRIPTION", "Description"},
                                       {"STARS", "StarCount"},
                                       {"OFFICIAL", "IsOfficial"}},
                           .extra_columns = {{"AUTOMATED", "IsAutomated"}}};
  return print_list(session, list_spec, rows);
}

}  // namespace panal::cli
