#!/usr/bin/env python3
"""Tests test/lint/tidy, with the real clang-tidy and plugin, on a small temporary project."""
import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOOL_FILES = (".clang-tidy", "cmake/batches.py", "test/lint/tidy", "test/lint/tidy_batches.py", "test/lint/cpp_text.py", "test/lint/tidy_scope.cc")
CLEAN_FILES = {
    "src/base/pch.cc": "int main() {}\n",
    "src/base/a.h": "#pragma once\n",
    "src/base/a.cc": '#include "base/a.h"\n',
    "src/base/b.cc": "int b() { return 1; }\n",
}
INTEGER_DIVISION = "inline double half(int n) { return 1.0 + n / 2; }\n"


class Tidy(unittest.TestCase):
    root: Path

    @classmethod
    def setUpClass(cls) -> None:
        # The tests share one project, so that the plugin compiles only once.
        cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="panal-tidy-"))).resolve()
        for path in TOOL_FILES:
            (cls.root / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / path, cls.root / path)
        cls.write({".gitignore": "/test/lint\n/build\n"})
        main = f"{cls.root}/src/base/pch.cc"
        unity = f"{cls.root}/build/Unity/history.cxx"
        commands = [{"file": file, "command": f"clang++ -std=c++23 -I{cls.root}/src -o main.o -c {file}"} for file in (main, unity)]
        cls.write({"build/compile_commands.json": json.dumps(commands), unity: f'#include "{cls.root}/src/history/c.cc"\n'})
        subprocess.run(["git", "init", "-q", cls.root], check=True)

    @classmethod
    def write(cls, files: dict[str, str]) -> None:
        for path, text in files.items():
            (cls.root / path).parent.mkdir(parents=True, exist_ok=True)
            (cls.root / path).write_text(text)

    def setUp(self) -> None:
        for directory in ("src", "build/tidy/passed"):
            shutil.rmtree(self.root / directory, ignore_errors=True)
        self.write(CLEAN_FILES)

    def tidy(self, summary: str, *arguments: str) -> str:
        result = subprocess.run(["test/lint/tidy", "build", *arguments], cwd=self.root, capture_output=True, text=True, check=False)
        self.assertTrue(result.stdout.endswith(summary + "\n"), result.stdout + result.stderr)
        self.assertEqual(result.returncode, 0 if " 0 failed" in summary else 1)
        return result.stdout

    def test_finding_in_a_batched_source_fails_only_that_source(self) -> None:
        self.write({"src/base/b.cc": INTEGER_DIVISION})
        output = self.tidy("3 passed, 1 failed", "--all")
        self.assertIn("3 sources in 2 batches", output)
        self.assertRegex(output, r"src/base/b\.cc:1:.*bugprone-integer-division")
        self.assertIn("Checking 1 sources", self.tidy("3 passed, 1 failed", "--all"))

    def test_a_source_of_another_batch_of_the_build_supplies_no_include(self) -> None:
        self.write({"src/base/a.h": "#pragma once\nusing Count = int;\n", "src/history/c.cc": "Count c() { return 1; }\n"})
        self.assertIn("unknown type name 'Count'", self.tidy("4 passed, 1 failed", "--all"))

    def test_changed_header_invalidates_the_pass_of_its_users(self) -> None:
        self.tidy("4 passed, 0 failed", "--all")
        self.write({"src/base/a.h": INTEGER_DIVISION})
        self.assertRegex(self.tidy("1 passed, 1 failed", "src/base/a.h"), r"src/base/a\.h:1:.*bugprone-integer-division")

    def test_only_further_includers_are_skipped(self) -> None:
        self.write({"src/base/b.cc": '#include "base/a.h"\n', "src/base/c.cc": '#include "base/a.h"\n'})
        self.tidy("2 passed, 0 failed, 2 skipped", "src/base/a.h", "--includers", "0")
        self.tidy("3 passed, 0 failed, 1 skipped", "src/base/a.h", "--includers", "1")
        self.write({"src/base/c.cc": '#include "base/a.h"\n' + INTEGER_DIVISION})
        self.assertIn("src/base/c.cc:2:", self.tidy("1 passed, 1 failed, 2 skipped", "src/base/a.h", "src/base/c.cc", "--includers", "0"))

    def test_the_limit_prefers_selected_sources_and_skips_the_rest(self) -> None:
        self.write({"src/base/b.cc": INTEGER_DIVISION})
        self.tidy("0 passed, 1 failed, 1 skipped", "src/base/a.h", "src/base/b.cc", "--limit", "1")
        self.tidy("0 passed, 0 failed, 3 skipped", "--all", "--limit", "0")

    def test_unknown_base_checks_every_file(self) -> None:
        self.tidy("4 passed, 0 failed", "--since", "0123abcd")

    def test_template_instantiations_are_checked(self) -> None:
        self.write({"src/base/b.cc": "template <class T> double half(T n) { return 1.0 + n / 2; }\ndouble b() { return half(3); }\n"})
        self.assertIn("bugprone-integer-division", self.tidy("3 passed, 1 failed", "--all"))

    def test_unused_header_fails(self) -> None:
        self.write({"src/base/unused.h": ""})
        self.assertIn("src/base/unused.h: no source includes", self.tidy("4 passed, 1 failed", "--all"))

    def test_source_that_does_not_compile_fails(self) -> None:
        self.write({"src/base/b.cc": "#include <missing.h>\n"})
        self.assertIn("'missing.h' file not found", self.tidy("3 passed, 1 failed", "--all"))

    def test_batch_with_clashing_sources_is_split(self) -> None:
        self.write({"src/base/b.cc": "int b() { return 1; }\n", "src/base/c.cc": "int b() { return 2; }\n"})
        self.assertIn("splitting the batch", self.tidy("5 passed, 0 failed", "--all"))

    def test_sources_share_a_batch_unless_their_private_names_clash(self) -> None:
        source = "using Number = {type};\nNumber {name}() {{\n  constexpr Number kOne = 1;\n  return kOne;\n}}\n"
        self.write({"src/base/b.cc": source.format(type="int", name="b"), "src/base/c.cc": source.format(type="int", name="c")})
        self.assertIn("4 sources in 2 batches", self.tidy("5 passed, 0 failed", "--all"))
        shutil.rmtree(self.root / "build/tidy/passed")
        self.write({"src/base/c.cc": source.format(type="long", name="c")})
        self.assertIn("4 sources in 3 batches", self.tidy("5 passed, 0 failed", "--all"))

    def test_analyzer_follows_paths_in_a_batched_source(self) -> None:
        self.write({"src/base/b.cc": "int b() {\n  int* p = nullptr;\n  return *p;\n}\n"})
        self.tidy("4 passed, 0 failed", "--all")
        self.assertIn("clang-analyzer-core.NullDereference", self.tidy("3 passed, 1 failed", "--all", "--analyze"))


if __name__ == "__main__":
    unittest.main()
