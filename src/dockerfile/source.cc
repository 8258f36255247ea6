#include "dockerfile/source.h"

#include <algorithm>
#include <optional>

#include "base/text.h"
#include "base/text_encoding.h"

namespace panal {

static constexpr size_t kMaxDockerfileTextBytes = 4 << 20, kMaxLines = 100'000, kMaxHeredocs = 64;

static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\v' || c == '\f'; }
static std::string_view trim_left(std::string_view text) {
  while (!text.empty() && is_blank(text[0])) text.remove_prefix(1);
  return text;
}
static std::string_view trim_right(std::string_view text) {
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}
static Error error_at(const SourceFile& source_file, size_t line, std::string message) {
  return source_file.locate(static_cast<int>(line), {Code::kInvalid, std::move(message)});
}

// Parses a directive such as "# escape=`" into its key and value. Returns nullopt for any other line.
static std::optional<std::pair<std::string, std::string>> parse_directive(std::string_view line) {
  line = trim_right(trim_left(line));
  if (!line.starts_with('#')) return std::nullopt;
  line = trim_left(line.substr(1));
  const size_t equals = line.find('=');
  if (equals == std::string_view::npos) return std::nullopt;
  const auto key = trim_right(line.substr(0, equals)), value = trim_left(line.substr(equals + 1));
  if (key.empty() || value.empty() ||
      !std::ranges::all_of(key, [](unsigned char c) { return std::isalnum(c); }) ||
      std::isdigit(static_cast<unsigned char>(key[0])))
    return std::nullopt;
  return std::pair{lower(key), std::string(value)};
}

// If the line ends in an escape character that does not follow another one, removes it and returns true.
static bool strip_continuation(std::string_view& line, char escape) {
  const auto end = trim_right(line);
  if (end.empty() || end.back() != escape) return false;
  if (end.size() > 1 && end[end.size() - 2] == escape) return false;
  line = end.substr(0, end.size() - 1);
  return true;
}

// Returns the end of the word that starts at `i`. Quoted whitespace does not end a word.
static size_t word_end(std::string_view text, size_t i, char escape) {
  char quote = 0;
  for (; i < text.size(); ++i) {
    const char c = text[i];
    if (c == escape && quote != '\'' && i + 1 < text.size())
      ++i;
    else if (quote)
      quote = c == quote ? '\0' : quote;
    else if (c == '"' || c == '\'')
      quote = c;
    else if (is_blank(c))
      break;
  }
  return i;
}

std::vector<std::string> split_dockerfile_words(std::string_view text, char escape) {
  std::vector<std::string> out;
  for (size_t i = 0; i < text.size();) {
    if (is_blank(text[i])) {
      ++i;
      continue;
    }
    const size_t end = word_end(text, i, escape);
    out.emplace_back(text.substr(i, end - i));
    i = end;
  }
  return out;
}

static bool is_digit(char c) { return c >= '0' && c <= '9'; }

// Parses a token such as "3<<-'EOT'". Sets `strip_tabs` if leading tabs must be removed from the content.
static std::optional<Heredoc> parse_heredoc_token(const std::string& word, bool& strip_tabs) {
  size_t i = 0;
  while (i < word.size() && is_digit(word[i])) ++i;
  // The token may start with a file descriptor of up to three digits.
  if (i > 3 || word.compare(i, 2, "<<") != 0) return std::nullopt;
  Heredoc out;
  out.token = word;
  if (i > 0) out.descriptor = static_cast<int>(*parse_int(word.substr(0, i)));
  i += 2;
  strip_tabs = i < word.size() && word[i] == '-';
  if (strip_tabs) ++i;
  while (i < word.size() && is_blank(word[i])) ++i;
  // The rest is the delimiter. As in a shell, any quote or backslash in it turns off expansion in the
  // content.
  for (char quote = 0; i < word.size(); ++i) {
    const char c = word[i];
    if (quote ? c == quote : c == '"' || c == '\'') {
      quote = quote ? '\0' : c;
      out.expand = false;
    } else if (!quote && c == '<')
      return std::nullopt;  // "<<<word" is a shell here-string
    else if (!quote && c == '\\' && i + 1 < word.size()) {
      out.name += word[++i];
      out.expand = false;
    } else
      out.name += c;
  }
  // The delimiter must fit on one line. It cannot contain "/", because COPY and RUN use it as a file name.
  if (out.name.empty() || std::ranges::any_of(out.name, [](char c) { return c == '/' || c == '\n'; }))
    return std::nullopt;
  return out;
}

// Like split_dockerfile_words(), but keeps "<< EOT" and "<<- EOT" as one word.
static std::vector<std::string> split_heredoc_words(std::string_view text, char escape) {
  std::vector<std::string> out;
  for (const auto& word : split_dockerfile_words(text, escape)) {
    const std::string_view last = out.empty() ? "" : std::string_view(out.back());
    const std::string_view opening = last.substr(std::min(last.find_first_not_of("0123456789"), last.size()));
    if (opening == "<<" || opening == "<<-")
      out.back() += " " + word;
    else
      out.push_back(word);
  }
  return out;
}

// Returns true if the instruction is RUN, COPY or ADD, even after ONBUILD.
static bool accepts_heredocs(const std::vector<std::string>& words) {
  size_t i = 0;
  if (!words.empty() && lower(words[0]) == "onbuild") ++i;
  if (i >= words.size()) return false;
  const std::string name = lower(words[i]);
  // In exec form, "<<" is inside a quoted argument and is therefore not recognized.
  return name == "run" || name == "copy" || name == "add";
}

// Reads the content of a here-document from line `i` to its delimiter. If the delimiter line ends in CRLF,
// the content is converted to LF.
// Returns false if the delimiter is missing. Otherwise `i` is left at the line after it.
static bool read_heredoc(const std::vector<std::string_view>& raw_lines, size_t& i, bool strip_tabs,
                         Heredoc& heredoc) {
  std::vector<std::string_view> lines;
  for (; i < raw_lines.size(); lines.push_back(raw_lines[i++])) {
    std::string_view end = raw_lines[i];
    if (strip_tabs) end.remove_prefix(std::min(end.find_first_not_of('\t'), end.size()));
    const bool has_crlf = end.ends_with('\r');
    if (has_crlf) end.remove_suffix(1);
    if (end != heredoc.name) continue;
    for (std::string_view line : lines) {
      if (strip_tabs) line.remove_prefix(std::min(line.find_first_not_of('\t'), line.size()));
      if (has_crlf && line.ends_with('\r')) line.remove_suffix(1);
      heredoc.content.append(line).append("\n");
    }
    ++i;
    return true;
  }
  return false;
}

// Reads the parser directives at the start of the file. Returns the index of the first other line.
static Result<size_t> read_directives(const std::vector<std::string_view>& raw_lines,
                                      const SourceFile& source_file, char& escape) {
  std::vector<std::string> seen;
  for (size_t i = 0; i < raw_lines.size(); ++i) {
    const auto found = parse_directive(raw_lines[i]);
    if (!found || (found->first != "escape" && found->first != "syntax" && found->first != "check")) return i;
    if (std::ranges::find(seen, found->first) != seen.end())
      return fail(error_at(source_file, i + 1, "only one " + found->first + " parser directive can be used"));
    seen.push_back(found->first);
    if (found->first != "escape") continue;
    if (found->second != "\\" && found->second != "`")
      return fail(error_at(source_file, i + 1, "invalid ESCAPE '" + found->second + "'. Must be ` or \\"));
    escape = found->second[0];
  }
  return raw_lines.size();
}

// Reads line `i` and its continuation lines. It skips comments and empty lines between them, and leaves `i`
// at the next line.
static SourceLine read_line(const std::vector<std::string_view>& raw_lines, size_t& i, char escape) {
  SourceLine line;
  line.line = static_cast<int>(i + 1);
  std::string_view physical_line = trim_left(raw_lines[i++]);
  bool continued = strip_continuation(physical_line, escape);
  line.text = continued ? physical_line : trim_right(physical_line);
  while (continued && i < raw_lines.size()) {
    physical_line = raw_lines[i++];
    if (trim_left(physical_line).starts_with('#')) continue;
    if (trim_right(physical_line).empty()) {
      line.empty_continuation = true;
      continue;
    }
    continued = strip_continuation(physical_line, escape);
    line.text += continued ? physical_line : trim_right(physical_line);
  }
  line.last_line = static_cast<int>(i);
  return line;
}

// Reads the content of each here-document that `line` opens, starting at line `i`, and advances `i` past
// them.
static Result<> read_heredocs(const std::vector<std::string_view>& raw_lines, size_t& i, char escape,
                              const SourceFile& source_file, SourceLine& line) {
  const auto words = split_heredoc_words(line.text, escape);
  if (!accepts_heredocs(words)) return {};
  for (const auto& word : words) {
    bool strip_tabs = false;
    auto heredoc = parse_heredoc_token(word, strip_tabs);
    if (!heredoc) continue;
    if (line.heredocs.size() >= kMaxHeredocs)
      return fail(error_at(source_file, static_cast<size_t>(line.line),
                           "an instruction can have at most 64 heredocs"));
    size_t end = i;
    if (!read_heredoc(raw_lines, end, strip_tabs, *heredoc)) {
      // With a space after "<<" and no delimiter line, this is taken as shell arithmetic, such as 1 << 2.
      if (word.contains(' ')) continue;
      return fail(error_at(source_file, static_cast<size_t>(line.line), "unterminated heredoc"));
    }
    i = end;
    line.heredocs.push_back(std::move(*heredoc));
  }
  return {};
}

Result<DockerfileSource> read_dockerfile(std::string_view bytes, const SourceFile& source_file) {
  if (bytes.size() > kMaxDockerfileTextBytes)
    return fail(Code::kInvalid, source_file.name() + " is larger than 4 MiB");
  const auto plain = decode_text_file(bytes);
  if (!plain) return fail(wrap(source_file.name(), plain.error()));
  const std::string_view text = *plain;
  if (text.find('\0') != std::string_view::npos)
    return fail(Code::kInvalid, source_file.name() + ": contains a NUL byte");
  std::vector<std::string_view> raw_lines;
  for (size_t i = 0; i <= text.size();) {
    const size_t end = std::min(text.find('\n', i), text.size());
    raw_lines.push_back(text.substr(i, end - i));
    i = end + 1;
  }
  if (raw_lines.size() > kMaxLines)
    return fail(Code::kInvalid, source_file.name() + " has more than 100000 lines");
  DockerfileSource out;
  TRY(size_t i, read_directives(raw_lines, source_file, out.escape));
  std::vector<std::string> comments;
  while (i < raw_lines.size()) {
    const auto physical_line = trim_left(raw_lines[i]);
    if (physical_line.starts_with('#')) {
      const std::string comment(trim(physical_line.substr(1)));
      if (comment.empty())
        comments.clear();
      else
        comments.push_back(comment);
    }
    if (physical_line.starts_with('#') || physical_line.empty()) {
      ++i;
      continue;
    }
    SourceLine line = read_line(raw_lines, i, out.escape);
    if (line.empty_continuation)
      out.warnings.push_back("Empty continuation line found in:\n    " + line.text);
    TRYV(read_heredocs(raw_lines, i, out.escape, source_file, line));
    line.comments = std::exchange(comments, {});
    if (!trim(line.text).empty()) out.lines.push_back(std::move(line));
  }
  if (out.lines.empty() && !trim(text).empty()) return fail(Code::kInvalid, "file with no instructions");
  if (out.lines.empty())
    return fail(Code::kInvalid, "the Dockerfile (" + source_file.name() + ") cannot be empty");
  return out;
}

std::map<int, int> last_lines(std::string_view text) {
  std::map<int, int> out;
  if (const auto source = read_dockerfile(text, "Dockerfile"))
    for (const auto& line : source->lines) out[line.line] = line.last_line;
  return out;
}

}  // namespace panal
