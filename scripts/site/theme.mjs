// VitePress's theme, with a search that ranks guides first. The site's Content Security Policy allows no function in config.mjs.
import theme from "vitepress/theme";

/** The first pattern that matches a section's address gives the factor of its score. */
const weights = [
  [/\/docs\/(how-to\/|quick-start)/, 4],
  [/\/docs\/concepts\//, 2],
  [/\/docs\/reference\/|\/CHANGELOG/, 0.25],
];

export default {
  extends: theme,
  enhanceApp({ siteData }) {
    const boostDocument = (id) => weights.find(([pattern]) => pattern.test(id))?.[1] ?? 1;
    siteData.value.themeConfig.search.options.miniSearch = { searchOptions: { boostDocument } };
  },
};
