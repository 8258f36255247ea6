// Images: list, history, tag, remove, inspect, search.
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
                     const std::string& digest, bool whole) {
  const std::string id = text_at(image, {"Id"});
  const WallTime created{std::chrono::seconds(number_at(image, {"Created"}))};
  const auto size = static_cast<double>(number_at(image, {"Size"}));
  const int64_t containers = number_at(image, {"Containers"}), shared = number_at(image, {"SharedSize"});
  return {
      {"Containers", containers < 0 ? "N/A" : std::to_string(containers)},
      {"CreatedAt", go_time(created)},
      {"CreatedSince", since(created) + " ago"},
      {"Digest", digest},
      {"ID", whole ? id : short_id(id)},
      {"Repository", repository},
      {"SharedSize", shared < 0 ? "N/A" : size_text(static_cast<double>(shared), 4)},
      {"Size", size_text(size, 3)},
      {"Tag", tag},
      {"UniqueSize", shared < 0 ? "N/A" : size_text(size - static_cast<double>(shared), 4)},
      {"VirtualSize", size_text(size, 4)},
  };
}

/// A row for each name; with digests one for each digest, too.
static void add_rows(std::vector<JsonObject>& rows, const Json& image, bool digests, bool whole) {
  std::map<std::string, std::vector<std::string>> tags, sums;
  for (const auto& name : array_at(image, {"RepoTags"}))
    if (const ImageName parts = split_name(str(name)); parts.repository != "<none>")
      tags[parts.repository].push_back(parts.tag);
  for (const auto& name : array_at(image, {"RepoDigests"}))
    if (const ImageName parts = split_name(str(name)); parts.repository != "<none>")
      sums[parts.repository].push_back(parts.digest);
  const auto add = [&](const std::string& repository, const std::string& tag, const std::string& digest) {
    rows.push_back(image_row(image, repository, tag, digest, whole));
  };
  for (const auto& [repository, all] : tags)
    for (const auto& tag : all) {
      const auto found = sums.find(repository);
      if (!digests || found == sums.end()) {
        add(repository, tag, "<none>");
        continue;
      }
      for (const auto& digest : found->second) add(repository, tag, digest);
    }
  for (const auto& [repository, all] : sums)
    if (!tags.contains(repository))
      for (const auto& digest : all) add(repository, "<none>", digest);
  if (tags.empty() && sums.empty()) add("<none>", "<none>", "<none>");
}

static ListForm image_form(bool digests) {
  ListForm form{.setting = "imagesFormat",
                .type = "*formatter.imageContext",
                .columns = {{"REPOSITORY", "Repository"},
                            {"TAG", "Tag"},
                            {"IMAGE ID", "ID"},
                            {"CREATED", "CreatedSince"},
                            {"SIZE", "Size"}},
                .more = {{"DIGEST", "Digest"},
                         {"CREATED AT", "CreatedAt"},
                         {"CONTAINERS", "Containers"},
                         {"SIZE", "VirtualSize"},
                         {"SHARED SIZE", "SharedSize"},
                         {"UNIQUE SIZE", "UniqueSize"}},
                .raw =
                    "repository: {{.Repository}}\ntag: {{.Tag}}\nimage_id: {{.ID}}\ncreated_at: "
                    "{{.CreatedAt}}\nvirtual_size: {{.Size}}\n"};
  if (digests) form.columns.insert(form.columns.begin() + 2, {"DIGEST", "Digest"});
  return form;
}

Result<int> list_images(Session& s) {
  Args args = s.args;
  if (!args.words.empty()) args.add({"filter", 0, Kind::kFilter, ""}, "reference=" + args.words[0]);
  std::string path = "/images/json?all=" + std::string(args.on("all") ? "1" : "0");
  if (const std::string filters = filters_of(args); !filters.empty()) path += "&filters=" + filters;
  if (args.on("tree")) path += "&manifests=1";
  TRY(const Json answer, s.engine.get(path));
  if (args.on("tree")) return show_image_tree(s, answer);
  const bool digests = args.on("digests") || list_format(s, image_form(false)).contains(".Digest");
  std::vector<JsonObject> rows;
  for (const auto& image : array_at(answer, {})) add_rows(rows, image, digests, args.on("no-trunc"));
  return print_list(s, image_form(args.on("digests")), rows);
}

Result<int> show_history(Session& s) {
  TRY(const Json answer, s.engine.get(image_path(s.args.words[0], "/history?" + platform_query(s.args))));
  const bool whole = s.args.on("no-trunc"), human = s.args.on("human");
  std::vector<JsonObject> rows;
  for (const auto& layer : array_at(answer, {})) {
    const std::string id = text_at(layer, {"Id"}), by = text_at(layer, {"CreatedBy"});
    const WallTime created{std::chrono::seconds(number_at(layer, {"Created"}))};
    const int64_t size = number_at(layer, {"Size"});
    std::string made;
    for (const char c : by) made += c == '\t' ? ' ' : c;
    rows.push_back({{"Comment", text_at(layer, {"Comment"})},
                    {"CreatedAt", local_rfc3339(created)},
                    {"CreatedBy", whole ? made : cut_text(made, 45)},
                    {"CreatedSince", human ? since(created) + " ago" : local_rfc3339(created)},
                    {"ID", whole ? id : short_id(id)},
                    {"Size", human ? size_text(static_cast<double>(size), 3) : std::to_string(size)}});
  }
  ListForm form{.type = "*history.historyContext",
                .columns = {{"IMAGE", "ID"},
                            {human ? "CREATED" : "CREATED AT", "CreatedSince"},
                            {"CREATED BY", "CreatedBy"},
                            {"SIZE", "Size"},
                            {"COMMENT", "Comment"}},
                .more = {{"CREATED AT", "CreatedAt"}}};
  return print_list(s, form, rows);
}

Result<int> tag_image(Session& s) {
  const ImageName to = split_name(s.args.words[1]);
  TRYV(s.engine.call("POST", image_path(s.args.words[0], "/tag?repo=" + url_encode(to.repository) +
                                                             "&tag=" + url_encode(to.tag))));
  return 0;
}

Result<int> remove_images(Session& s) {
  std::string query = std::string("?force=") + (s.args.on("force") ? "1" : "0") +
                      "&noprune=" + (s.args.on("no-prune") ? "1" : "0") + platform_query(s.args, "platforms");
  std::vector<std::string> errors;
  bool only_missing = true;
  for (const auto& name : s.args.words) {
    const auto answer = s.engine.call("DELETE", image_path(name, query));
    const auto gone = answer ? parse_json(*answer) : Result<Json>(fail(answer.error()));
    if (!gone) {
      only_missing &= gone.error().code == Code::kNotFound;
      errors.push_back(gone.error().message);
      continue;
    }
    if (!gone->is_array()) continue;
    for (const auto& item : gone->get_array()) {
      const std::string deleted = text_at(item, {"Deleted"});
      std::puts(harmless(deleted.empty() ? "Untagged: " + text_at(item, {"Untagged"}) : "Deleted: " + deleted)
                    .c_str());
    }
  }
  std::fflush(stdout);
  for (const auto& error : errors) complain(error);
  return errors.empty() || (s.args.on("force") && only_missing) ? 0 : 1;
}

Result<int> inspect_images(Session& s) {
  const std::string query = "/json?" + platform_query(s.args);
  return inspect(s, [&](const std::string& name) { return s.engine.get(image_path(name, query)); });
}

Result<int> search_images(Session& s) {
  std::string path = "/images/search?term=" + url_encode(s.args.words[0]);
  if (s.args.has("limit")) path += "&limit=" + s.args.get("limit");
  if (const std::string filters = filters_of(s.args); !filters.empty()) path += "&filters=" + filters;
  TRY(const Json answer, s.engine.get(path));
  std::vector<Json> found(array_at(answer, {}).begin(), array_at(answer, {}).end());
  std::ranges::stable_sort(found, std::greater<>(),
                           [](const Json& image) { return number_at(image, {"star_count"}); });
  const bool json = s.args.get("format") == "json";
  std::vector<JsonObject> rows;
  for (const auto& image : found) {
    std::string about = text_at(image, {"description"});
    std::ranges::replace_if(about, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    const bool official = text_at(image, {"is_official"}) == "true";
    const std::string mark = json ? (official ? "true" : "false") : official ? "[OK]" : "";
    rows.push_back({{"Description", s.args.on("no-trunc") ? about : cut_text(about, 45)},
                    {"IsAutomated", json ? "false" : ""},
                    {"IsOfficial", mark},
                    {"Name", text_at(image, {"name"})},
                    {"StarCount", std::to_string(number_at(image, {"star_count"}))}});
  }
  const ListForm form{.type = "*search.searchContext",
                      .columns = {{"NAME", "Name"},
                                  {"DESCRIPTION", "Description"},
                                  {"STARS", "StarCount"},
                                  {"OFFICIAL", "IsOfficial"}},
                      .more = {{"AUTOMATED", "IsAutomated"}}};
  return print_list(s, form, rows);
}

}  // namespace panal::cli
