// install.sh copies this file next to the packages that it requires.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  { files: ["src/page/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["src/page/**"], languageOptions: { globals: globals.node } },
];
