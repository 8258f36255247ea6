#include "compose/load/discovery.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "compose/load/env_file.h"
#include "compose/spec/scalars.h"
#include "compose/spec/sources.h"

namespace panal::compose {
namespace {

constexpr std::string_view kDefaultFileNames[] = {"compose.yaml", "compose.yml", "docker-compose.yml",
                                                  "docker-compose.yaml"};
constexpr std::string_view kOverrideFileNames[] = {"compose.override.yaml", "compose.override.yml",
                                                   "docker-compose.override.yml",
                                                   "docker-compose.override.yaml"};

class FileFinder {
 public:
  FileFinder(const LoadOptions& options, const ReadFile& read) : options_(options), read_(read) {
    out_.variables = options.environment;
  }

  Result<ProjectFiles> find() {
    TRYV(read_named_env_files());
    const bool reads_dot_env = uses_default_env_file_ && !is_variable_true("COMPOSE_DISABLE_ENV_FILE");
    // The working directory's .env is read first, because it can set COMPOSE_FILE.
    if (reads_dot_env && options_.files.empty())
      TRYV(add_dot_env(out_.variables, options_.working_dir, read_));
    TRYV(find_files());
    if (!options_.project_dir.empty()) {
      TRY(out_.dir, absolute_path(options_.project_dir));
    } else {
      out_.dir =
          out_.files.empty() || out_.files[0] == "-" ? options_.working_dir : parent_dir(out_.files[0]);
    }
    if (reads_dot_env) TRYV(add_dot_env(out_.variables, out_.dir, read_));
    return std::move(out_);
  }

 private:
  Result<std::string> absolute_path(std::string_view path) const {
    const SourceFiles sources(options_.allows_unknown_home);
    TRY(const std::string resolved,
        sources.resolve({}, options_.working_dir, path, home_dir_of(options_.environment)));
    return "/" + clean_path(resolved);
  }
  std::string variable(const std::string& name) const {
    const auto entry = out_.variables.find(name);
    return entry == out_.variables.end() ? "" : entry->second;
  }
  bool is_variable_true(const std::string& name) const {
    // parse_yaml_bool() reports a YAML 1.1 spelling such as "yes" here, which makes no difference.
    bool is_legacy = false;
    return parse_yaml_bool(variable(name), is_legacy).value_or(false);
  }

  // Env files that are named by --env-file or COMPOSE_ENV_FILES replace the default `.env`.
  Result<> read_named_env_files() {
    std::vector<std::string> names = options_.env_files;
    if (names.empty() && !variable("COMPOSE_ENV_FILES").empty())
      names = split(variable("COMPOSE_ENV_FILES"), ',');
    uses_default_env_file_ = names.empty();
    for (const std::string& name : names) {
      TRY(out_.env_files.emplace_back(), absolute_path(name));
    }
    return add_env_files(out_.variables, out_.env_files, read_);
  }

  // Selects the Compose files: those from -f or COMPOSE_FILE, or else the default files of the nearest
  // directory that has one. The search moves up from --project-directory or the working directory.
  Result<> find_files() {
    std::vector<std::string> names = options_.files;
    if (names.empty() && !variable("COMPOSE_FILE").empty()) {
      const std::string separator = variable("COMPOSE_PATH_SEPARATOR");
      names = split(variable("COMPOSE_FILE"), separator.empty() ? ':' : separator[0]);
    }
    for (const std::string& name : names) {
      TRY(out_.files.emplace_back(), name == "-" ? Result<std::string>(name) : absolute_path(name));
    }
    if (!names.empty()) return {};
    TRY(const std::string start, options_.project_dir.empty() ? Result<std::string>(options_.working_dir)
                                                              : absolute_path(options_.project_dir));
    for (std::string dir = start;; dir = parent_dir(dir)) {
      if (add_files_in(dir)) return {};
      if (dir == "/") break;
    }
    return fail(Code::kNotFound, kNoComposeFile,
                "no configuration file provided: not found" + misnamed_file_hint());
  }

  // Returns a hint if the working directory has a file with a nearly correct name, such as Docker-Compose.yml
  // or compose.yaml.txt.
  std::string misnamed_file_hint() const {
    for (const std::string_view name : kDefaultFileNames) {
      std::string capitalized(name), title_case(name), upper_case(name);
      for (size_t i = 0; i < name.size(); ++i) {
        const char upper_char = static_cast<char>(std::toupper(static_cast<unsigned char>(name[i])));
        upper_case[i] = upper_char;
        if (i == 0) capitalized[i] = upper_char;
        if (i == 0 || name[i - 1] == '-') title_case[i] = upper_char;
      }
      for (const std::string& variant : {capitalized, title_case, upper_case, std::string(name) + ".txt"}) {
        if (read_(options_.working_dir + "/" + variant))
          return "\n" + variant + " exists, but is not a default file name: rename it to " +
                 std::string(name) + ", or pass -f " + variant;
      }
    }
    return "";
  }

  // Adds the directory's default Compose file and its override file. Returns false if it has no default file.
  bool add_files_in(const std::string& dir) {
    const std::vector<std::string> found = existing_files(dir, kDefaultFileNames);
    if (found.empty()) return false;
    out_.files.push_back(found[0]);
    if (found.size() > 1) {
      out_.warnings.push_back("Found multiple config files with supported names: " + join(found, ", "));
      out_.warnings.push_back("Using " + found[0]);
    }
    const std::vector<std::string> overrides = existing_files(dir, kOverrideFileNames);
    if (!overrides.empty()) out_.files.push_back(overrides[0]);
    return true;
  }

  std::vector<std::string> existing_files(const std::string& dir,
                                          std::span<const std::string_view> names) const {
    std::vector<std::string> out;
    for (const std::string_view name : names) {
      const std::string path = (dir == "/" ? "" : dir) + "/" + std::string(name);
      const auto text = read_(path);
      // An unreadable file counts as existing, so that the loader reports its error.
      if (text || text.error().code != Code::kNotFound) out.push_back(path);
    }
    return out;
  }

  const LoadOptions& options_;
  const ReadFile& read_;
  ProjectFiles out_;
  bool uses_default_env_file_ = true;
};

}  // namespace

Result<ProjectFiles> discover_project_files(const LoadOptions& options, const ReadFile& read) {
  return FileFinder(options, read).find();
}

Result<> add_env_files(Variables& variables, const std::vector<std::string>& paths, const ReadFile& read) {
  VariableLookup outer;
  outer.value = [&](const std::string& name) -> std::optional<std::string> {
    const auto entry = variables.find(name);
    return entry == variables.end() ? std::nullopt : std::optional(entry->second);
  };
  Variables found;
  for (const std::string& path : paths) {
    auto text = read_normalized_text(read, path);
    if (!text && text.error().code == Code::kNotFound)
      return fail(Code::kNotFound, "couldn't find env file: " + path);
    if (!text) return fail(text.error());
    auto lines = parse_env_file(*text, outer, found);
    if (!lines) return fail(Code::kInvalid, "failed to read " + path + ": " + lines.error().message);
    for (EnvEntry& line : *lines) found[line.name] = std::move(line.value);
  }
  // merge() keeps existing keys, so the process environment takes precedence over the files.
  variables.merge(found);
  return {};
}

Result<> add_dot_env(Variables& variables, const std::string& directory, const ReadFile& read) {
  const auto added = add_env_files(variables, {directory + "/.env"}, read);
  if (added) return {};
  // kConflict means that the path is a directory, such as a Python virtual environment named .env.
  const bool is_absent = added.error().code == Code::kNotFound || added.error().code == Code::kConflict;
  return is_absent ? Result<>() : added;
}

Result<std::string> validate_project_name(const std::string& name) {
  if (!name.empty() && normalize_project_name(name) == name) return name;
  return fail(Code::kInvalid, "invalid project name \"" + name +
                                  "\": must consist only of lowercase alphanumeric characters, hyphens, and "
                                  "underscores as well as start "
                                  "with a letter or number");
}

std::string normalize_project_name(std::string_view name) {
  std::string out = lower(name);
  std::erase_if(
      out, [](unsigned char c) { return !(isdigit(c) || (c >= 'a' && c <= 'z') || c == '-' || c == '_'); });
  out.erase(0, std::min(out.find_first_not_of("_-"), out.size()));
  return out;
}

Result<std::string> read_utf8_text(const ReadFile& read, const std::string& path) {
  TRY(std::string text, read_normalized_text(read, path));
  if (const std::string invalid_byte = locate_invalid_utf8(text); !invalid_byte.empty())
    return fail(Code::kInvalid, path + ": " + invalid_byte + " is not valid UTF-8: save the file as UTF-8");
  return text;
}

Result<std::string> read_normalized_text(const ReadFile& read, const std::string& path) {
  TRY(const std::string bytes, read(path));
  auto text = decode_text_file(bytes);
  if (!text) return fail(Code::kInvalid, path + ": " + text.error().message);
  // CRLF and a lone CR both become LF.
  if (!text->contains('\r')) return text;
  std::string out;
  for (size_t pos = 0; pos < text->size(); ++pos) {
    if ((*text)[pos] != '\r')
      out += (*text)[pos];
    else if (pos + 1 == text->size() || (*text)[pos + 1] != '\n')
      out += '\n';
  }
  return out;
}

}  // namespace panal::compose
