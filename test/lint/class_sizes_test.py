#!/usr/bin/env python3
"""Tests class_sizes.py on small temporary trees."""
import json
import sys
import unittest

sys.dont_write_bytecode = True
import class_sizes  # noqa: E402
import cycles  # noqa: E402
from self_test import Tree  # noqa: E402


class CountTest(Tree):
    def methods(self, text: str, path: str = "src/node/node.h") -> dict[str, list[str]]:
        self.write(path, text)
        return {found.name: found.methods for found in class_sizes.measure(self.root)}

    def test_declarations_and_inline_definitions_count(self) -> None:
        self.assertEqual(self.methods("""namespace panal::node {
template <class T> class Node final : public Base<void(int)> {
 public:
  explicit Node(Options options = {}) : first_{1}, second_(2) { start(); }
  ~Node() override;
  [[nodiscard]] Task<Result<>> join(std::function<void(int)> done);
  void join() const { if (ready()) { start(); } }
  virtual auto leave() -> Result<> = 0;
  template <class U = int> static std::function<void(U)> visitor();
  bool operator<(const Node& other) const;
  Node& operator=(const Node& other);
  explicit operator bool() const { return true; }
  int operator()(int value);
 private:
  decltype(auto) last() { return value_; }
};
}"""), {"panal::node::Node": ["Node", "~Node", "join", "join", "leave", "visitor", *["operator"] * 4, "last"]})

    def test_other_members_do_not_count(self) -> None:
        self.assertEqual(self.methods("""struct Node {
  Node() = default;
  Node& operator=(const Node&) = delete;
  friend bool operator==(const Node&, const Node&) { return true; }
  template <class T> friend void visit(T& visitor);
  using Callback = void (*)(int);
  static_assert(sizeof(int) == 4);
  enum class State { kA = bit(1) };
  PANAL_FIELDS(a, b);
  std::function<Task<>(int)> on_change = [](int) { return run(); };
  std::map<int, std::function<void()>> callbacks;
  void (*release)(void*);
  Duration timeout = seconds(1);
  Event ready{loop()};
  // void commented();
  const char* text = "void quoted();";
};"""), {"Node": []})

    def test_a_nested_class_has_its_own_count(self) -> None:
        self.assertEqual(self.methods("class Node {\n private:\n  struct Lock { void take(); };\n  void join();\n};"),
                         {"Node": ["join"], "Node::Lock": ["take"]})

    def test_a_definition_counts_only_if_its_declaration_is_hidden(self) -> None:
        self.write("src/node/node.cc", "void Node::join() {}\nvoid Node::leave() {}\n")
        self.assertEqual(self.methods("class Node {\n  void join();\n  DECLARE_METHOD(leave);\n};"), {"Node": ["join", "leave"]})

    def test_private_classes_count_and_those_of_tests_do_not(self) -> None:
        self.write("src/node/node_test.h", "class Fake { void run(); };")
        self.assertEqual(self.methods("namespace {\nclass Parser { void run() {} };\n}", "src/node/node.cc"), {"Parser": ["run"]})


class LimitTest(Tree):
    def declare(self, **sizes: int) -> None:
        self.write("src/node/node.h", "".join(f"class {name} {{\n{'  void run() {}' * size}\n}};\n" for name, size in sizes.items()))

    def allow(self, **limits: int) -> None:
        self.write(class_sizes.EXCEPTIONS, json.dumps(limits))

    def test_an_unlisted_class_may_not_exceed_the_limit(self) -> None:
        self.declare(Small=30, Large=31)
        self.assertEqual(class_sizes.check(self.root), ["src/node/node.h: class Large has 31 methods, and its limit is 30; extract a class"])

    def test_a_listed_class_may_not_grow(self) -> None:
        self.allow(Same=40, Grown=40)
        self.declare(Same=40, Grown=41)
        self.assertEqual(class_sizes.check(self.root), ["src/node/node.h: class Grown has 41 methods, and its limit is 40; extract a class"])

    def test_an_exception_must_follow_its_class_down(self) -> None:
        self.allow(Shrunk=40, Small=40, Gone=40)
        self.declare(Shrunk=35, Small=30)
        self.assertEqual(len(class_sizes.check(self.root)), 3)
        self.assertEqual(self.script("class_sizes.py", "--update").returncode, 0)
        self.assertEqual(class_sizes.read_exceptions(self.root), {"Shrunk": 35})

    def test_an_update_never_adds_or_raises_an_exception(self) -> None:
        self.allow(Grown=40)
        self.declare(Grown=41, New=31)
        self.assertEqual(self.script("class_sizes.py", "--update").returncode, 1)
        self.assertEqual(class_sizes.read_exceptions(self.root), {"Grown": 40})

    def test_the_structure_check_includes_it(self) -> None:
        self.declare(Large=31)
        self.assertEqual(cycles.check(self.root)[2], class_sizes.check(self.root))
        self.assertEqual(self.script("cycles.py").returncode, 1)


if __name__ == "__main__":
    unittest.main()
