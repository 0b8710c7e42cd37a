export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** "1 node", "2 nodes". */
export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;
