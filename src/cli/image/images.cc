// Implements the image commands ls, history, tag, rm, inspect and search.
#include <algorithm>
#include <cstdio>
#include <map>

#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/rows.h"
#include "cli/format/values.h"
#include "cli/image/commands.h"
#include "cli/options/filters.h"
#include "client/image_reference.h"

namespace panal::cli {

// Returns the references under which the list shows an image: one per tag, or with `show_digests` one per tag
// and digest. A repository without tags appears once per digest, and an image without any reference once.
static std::vector<client::ImageReference> listed_references(const client::ImageSummary& image,
                                                             bool show_digests) {
  constexpr const char* kNone = "<none>";
  std::map<std::string, std::vector<std::string>> tags, digests;  // by repository
  for (const std::string& text : image.tags)
    if (const client::ImageReference reference = client::split_reference(text); reference.repository != kNone)
      tags[reference.repository].push_back(reference.tag);
  for (const std::string& text : image.digests)
    if (const client::ImageReference reference = client::split_reference(text); reference.repository != kNone)
      digests[reference.repository].push_back(reference.digest);

  std::vector<client::ImageReference> out;
  for (const auto& [repository, repository_tags] : tags) {
    const bool has_digests = show_digests && digests.contains(repository);
    const std::vector<std::string> shown_digests =
        has_digests ? digests[repository] : std::vector<std::string>(1, kNone);
    for (const std::string& tag : repository_tags)
      for (const std::string& digest : shown_digests) out.push_back({repository, tag, digest});
  }
  for (const auto& [repository, repository_digests] : digests)
    if (!tags.contains(repository))
      for (const std::string& digest : repository_digests) out.push_back({repository, kNone, digest});
  if (out.empty()) out.push_back({kNone, kNone, kNone});
  return out;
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
  const Args& args = session.args;
  client::ImageListOptions options{.all = args.get_bool("all"),
                                   .with_manifests = args.get_bool("tree"),
                                   .filters = parse_filter_flags(args)};
  if (!args.positional.empty()) add_filter(options.filters, "reference=" + args.positional[0]);
  TRY(auto images, session.client.images().list(options));
  if (args.get_bool("tree")) return show_image_tree(session, std::move(images));

  const ListSpec list_spec = image_list_spec(args.get_bool("digests"));
  const bool show_digests =
      args.get_bool("digests") || resolve_list_format(session, list_spec).contains(".Digest");
  std::vector<JsonObject> rows;
  for (const auto& image : images)
    for (const auto& reference : listed_references(image, show_digests))
      rows.push_back(image_row(image, reference, args.get_bool("no-trunc")));
  return print_list(session, list_spec, rows);
}

static JsonObject history_row(client::ImageLayer layer, bool no_trunc, bool human) {
  std::ranges::replace(layer.created_by, '\t', ' ');
  const std::string created_at = format_local_rfc3339(layer.created);
  return {{"Comment", layer.comment},
          {"CreatedAt", created_at},
          {"CreatedBy", no_trunc ? layer.created_by : ellipsize(layer.created_by, 45)},
          {"CreatedSince", human ? format_time_since(layer.created) + " ago" : created_at},
          {"ID", no_trunc ? layer.id : short_id(layer.id)},
          {"Size", human ? format_size(static_cast<double>(layer.size_bytes), /*digits=*/3)
                         : std::to_string(layer.size_bytes)}};
}

Result<int> show_history(Session& session) {
  const Args& args = session.args;
  TRY(const auto layers, session.client.images().history(args.positional[0], args.get_list("platform")));
  const bool human = args.get_bool("human");
  std::vector<JsonObject> rows;
  for (const auto& layer : layers) rows.push_back(history_row(layer, args.get_bool("no-trunc"), human));
  const ListSpec list_spec{.go_type = "*history.historyContext",
                           .columns = {{"IMAGE", "ID"},
                                       {human ? "CREATED" : "CREATED AT", "CreatedSince"},
                                       {"CREATED BY", "CreatedBy"},
                                       {"SIZE", "Size"},
                                       {"COMMENT", "Comment"}},
                           .extra_columns = {{"CREATED AT", "CreatedAt"}}};
  return print_list(session, list_spec, rows);
}

Result<int> tag_image(Session& session) {
  TRY(const client::ImageReference target, client::split_new_image_name(session.args.positional[1]));
  TRYV(session.client.images().tag(session.args.positional[0], target.repository, target.tag));
  return 0;
}

// With --force, a missing image is reported but does not fail the command.
Result<int> remove_images(Session& session) {
  const client::ImageRemoveOptions options{.force = session.args.get_bool("force"),
                                           .keep_parents = session.args.get_bool("no-prune"),
                                           .platforms = session.args.get_list("platform")};
  std::vector<std::string> errors;
  bool only_missing = true;
  for (const auto& name : session.args.positional) {
    const auto deletions = session.client.images().remove(name, options);
    if (!deletions) {
      only_missing &= deletions.error().code == Code::kNotFound;
      errors.push_back(deletions.error().message);
      continue;
    }
    for (const client::Deletion& deletion : *deletions) {
      const char* action = deletion.kind == client::Deletion::Kind::kImageData ? "Deleted" : "Untagged";
      std::printf("%s: %s\n", action, escape_control_characters(deletion.name).c_str());
    }
  }
  const int exit_code = print_errors(errors);
  return options.force && only_missing ? 0 : exit_code;
}

Result<int> inspect_images(Session& session) {
  return run_inspect(session, [&](const std::string& name) {
    return session.client.images().inspect_raw(name, session.args.get_list("platform"));
  });
}

// Docker Hub has deprecated the "automated" attribute, so IsAutomated is always false.
static JsonObject search_row(client::SearchResult result, bool no_trunc, bool as_json) {
  std::ranges::replace_if(result.description, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  const auto format_mark = [as_json](bool is_set) -> std::string {
    if (as_json) return is_set ? "true" : "false";
    return is_set ? "[OK]" : "";
  };
  return {{"Description", no_trunc ? result.description : ellipsize(result.description, 45)},
          {"IsAutomated", format_mark(false)},
          {"IsOfficial", format_mark(result.is_official)},
          {"Name", result.name},
          {"StarCount", std::to_string(result.star_count)}};
}

Result<int> search_images(Session& session) {
  const Args& args = session.args;
  TRY(auto results, session.client.images().search(args.positional[0], args.get_optional_int("limit"),
                                                   parse_filter_flags(args)));
  std::ranges::stable_sort(results, std::greater<>(), &client::SearchResult::star_count);
  std::vector<JsonObject> rows;
  for (const auto& result : results)
    rows.push_back(search_row(result, args.get_bool("no-trunc"), args.get("format") == "json"));
  const ListSpec list_spec{.go_type = "*search.searchContext",
                           .columns = {{"NAME", "Name"},
                                       {"DESCRIPTION", "Description"},
                                       {"STARS", "StarCount"},
                                       {"OFFICIAL", "IsOfficial"}},
                           .extra_columns = {{"AUTOMATED", "IsAutomated"}}};
  return print_list(session, list_spec, rows);
}

}  // namespace panal::cli
