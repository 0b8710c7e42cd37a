/**
 * `T`, in which the optional members `K` can also be read without a check for undefined. One release declared them as required, and programs
 * written for it read them so. Programs written for the others omit them. Only `any` allows both; a value that is given is still checked against `T`.
 */
// biome-ignore lint/suspicious/noExplicitAny: see above
export type OnceRequired<T, K extends keyof T> = T & { readonly [Key in K]?: any };
