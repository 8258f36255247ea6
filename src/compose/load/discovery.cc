#include "compose/load/discovery.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "compose/load/env_file.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

constexpr std::string_view kNames[] = {"compose.yaml", "compose.yml", "docker-compose.yml",
                                       "docker-compose.yaml"};
constexpr std::string_view kOverrides[] = {"compose.override.yaml", "compose.override.yml",
                                           "docker-compose.override.yml", "docker-compose.override.yaml"};

std::string folder_of(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : path.substr(0, slash);
}

class Finder {
 public:
  Finder(const Wish& wish, const ReadFile& read) : wish_(wish), read_(read) { out_.variables = wish.shell; }

  Result<Surroundings> find() {
    TRYV(read_named_env_files());
    const bool uses_env = own_env_files_ && !is_on("COMPOSE_DISABLE_ENV_FILE");
    if (uses_env && wish_.files.empty()) TRYV(add_dot_env(out_.variables, wish_.here, read_));
    TRYV(find_files());
    if (!wish_.folder.empty())
      out_.folder = whole(wish_.folder);
    else
      out_.folder = out_.files.empty() || out_.files[0] == "-" ? wish_.here : folder_of(out_.files[0]);
    if (uses_env) TRYV(add_dot_env(out_.variables, out_.folder, read_));
    return std::move(out_);
  }

 private:
  std::string whole(std::string_view path) const {
    return "/" + clean_path(whole_path(wish_.here, path, home()));
  }
  std::string home() const {
    const auto home = wish_.shell.find("HOME");
    return home == wish_.shell.end() ? "/" : home->second;
  }
  std::string variable(const std::string& name) const {
    const auto there = out_.variables.find(name);
    return there == out_.variables.end() ? "" : there->second;
  }
  bool is_on(const std::string& name) const {
    bool is_old = false;
    return truth_of(variable(name), is_old).value_or(false);
  }

  Result<> read_named_env_files() {
    std::vector<std::string> names = wish_.env_files;
    if (names.empty() && !variable("COMPOSE_ENV_FILES").empty())
      names = split(variable("COMPOSE_ENV_FILES"), ',');
    own_env_files_ = names.empty();
    for (const std::string& name : names) out_.env_files.push_back(whole(name));
    return add_env_files(out_.variables, out_.env_files, read_);
  }

  Result<> find_files() {
    std::vector<std::string> names = wish_.files;
    if (names.empty() && !variable("COMPOSE_FILE").empty()) {
      const std::string separator = variable("COMPOSE_PATH_SEPARATOR");
      names = split(variable("COMPOSE_FILE"), separator.empty() ? ':' : separator[0]);
    }
    for (const std::string& name : names) out_.files.push_back(name == "-" ? name : whole(name));
    if (!names.empty()) return {};
    for (std::string folder = wish_.folder.empty() ? wish_.here : whole(wish_.folder);;
         folder = folder_of(folder)) {
      if (take_from(folder)) return {};
      if (folder == "/") break;
    }
    return fail(Code::kNotFound, "no configuration file provided: not found" + misnamed());
  }

  // As editors of other systems name files: Docker-Compose.yml, compose.yaml.txt.
  std::string misnamed() const {
    for (const std::string_view name : kNames) {
      std::string first(name), words(name), all(name);
      for (size_t i = 0; i < name.size(); ++i) {
        const char large = static_cast<char>(std::toupper(static_cast<unsigned char>(name[i])));
        all[i] = large;
        if (i == 0) first[i] = large;
        if (i == 0 || name[i - 1] == '-') words[i] = large;
      }
      for (const std::string& other : {first, words, all, std::string(name) + ".txt"}) {
        if (read_(wish_.here + "/" + other))
          return "\n" + other + " exists, but is not a default file name: rename it to " + std::string(name) +
                 ", or pass -f " + other;
      }
    }
    return "";
  }

  bool take_from(const std::string& folder) {
    const std::vector<std::string> found = existing(folder, kNames);
    if (found.empty()) return false;
    out_.files.push_back(found[0]);
    if (found.size() > 1) {
      out_.warnings.push_back("Found multiple config files with supported names: " + join(found, ", "));
      out_.warnings.push_back("Using " + found[0]);
    }
    const std::vector<std::string> overrides = existing(folder, kOverrides);
    if (!overrides.empty()) out_.files.push_back(overrides[0]);
    return true;
  }

  std::vector<std::string> existing(const std::string& folder,
                                    std::span<const std::string_view> names) const {
    std::vector<std::string> out;
    for (const std::string_view name : names) {
      const std::string path = (folder == "/" ? "" : folder) + "/" + std::string(name);
      const auto text = read_(path);
      if (text || text.error().code != Code::kNotFound) out.push_back(path);
    }
    return out;
  }

  const Wish& wish_;
  const ReadFile& read_;
  Surroundings out_;
  bool own_env_files_ = true;
};

}  // namespace

Result<Surroundings> find_surroundings(const Wish& wish, const ReadFile& read) {
  return Finder(wish, read).find();
}

Result<> add_env_files(Variables& variables, const std::vector<std::string>& paths, const ReadFile& read) {
  Lookup outside;
  outside.value = [&](const std::string& name) -> std::optional<std::string> {
    const auto there = variables.find(name);
    return there == variables.end() ? std::nullopt : std::optional(there->second);
  };
  Variables found;
  for (const std::string& path : paths) {
    auto text = read_lines(read, path);
    if (!text && text.error().code == Code::kNotFound)
      return fail(Code::kNotFound, "couldn't find env file: " + path);
    if (!text) return fail(text.error());
    auto lines = env_lines(*text, outside, found);
    if (!lines) return fail(Code::kInvalid, "failed to read " + path + ": " + lines.error().message);
    for (EnvLine& line : *lines) found[line.name] = std::move(line.value);
  }
  variables.merge(found);
  return {};
}

Result<> add_dot_env(Variables& variables, const std::string& directory, const ReadFile& read) {
  const auto added = add_env_files(variables, {directory + "/.env"}, read);
  if (added) return {};
  const bool is_absent = added.error().code == Code::kNotFound || added.error().code == Code::kConflict;
  return is_absent ? Result<>() : added;
}

Result<std::string> given_project_name(const std::string& name) {
  if (!name.empty() && fitting_project_name(name) == name) return name;
  return fail(Code::kInvalid, "invalid project name \"" + name +
                                  "\": must consist only of lowercase alphanumeric characters, hyphens, and "
                                  "underscores as well as start "
                                  "with a letter or number");
}

std::string fitting_project_name(std::string_view name) {
  std::string out = lower(name);
  std::erase_if(
      out, [](unsigned char c) { return !(isdigit(c) || (c >= 'a' && c <= 'z') || c == '-' || c == '_'); });
  out.erase(0, std::min(out.find_first_not_of("_-"), out.size()));
  return out;
}

Result<std::string> read_text(const ReadFile& read, const std::string& path) {
  TRY(std::string text, read_lines(read, path));
  if (const std::string foreign = foreign_byte(text); !foreign.empty())
    return fail(Code::kInvalid, path + ": " + foreign + " is not valid UTF-8: save the file as UTF-8");
  return text;
}

Result<std::string> read_lines(const ReadFile& read, const std::string& path) {
  TRY(const std::string bytes, read(path));
  auto text = plain_text(bytes);
  if (!text) return fail(Code::kInvalid, path + ": " + text.error().message);
  if (!text->contains('\r')) return text;
  std::string out;
  for (size_t at = 0; at < text->size(); ++at) {
    if ((*text)[at] != '\r')
      out += (*text)[at];
    else if (at + 1 == text->size() || (*text)[at + 1] != '\n')
      out += '\n';
  }
  return out;
}

}  // namespace panal::compose
