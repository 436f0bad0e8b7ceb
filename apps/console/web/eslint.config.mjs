import js from "@eslint/js";
import typescript from "typescript-eslint";

// The type checker finds undefined names.
export default [js.configs.recommended, ...typescript.configs.recommended, {rules: {"no-undef": "off", "eqeqeq": "error"}}];
