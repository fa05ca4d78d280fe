// This file configures ESLint for scripts/lint.
import js from '@eslint/js'
import { defineConfig } from 'eslint/config'
import globals from 'globals'
import ts from 'typescript-eslint'

export default defineConfig({
  files: ['**/*.{js,mjs,cjs,jsx,ts,mts,cts,tsx}'],
  extends: [js.configs.recommended, ts.configs.recommended],
  languageOptions: { globals: { ...globals.browser, ...globals.node } },
})
