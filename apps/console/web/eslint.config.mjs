import js from "@eslint/js";
import typescript from "typescript-eslint";

// The type checker finds undefined names. typescript-eslint needs the API of TypeScript 6, so package.json installs that
// beside the current compiler.
export default [js.configs.recommended, ...typescript.configs.recommended, {rules: {"no-undef": "off", "eqeqeq": "error"}}, {
  ignores: ["parts/form.tsx", "parts/action.tsx"],
  rules: {"no-restricted-syntax": ["error", {selector: "JSXOpeningElement[name.name=/^(form|dialog)$/]", message: "Use Action or Form, with a name from forms.ts."}]},
}];
