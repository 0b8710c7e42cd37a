// Line icons on a 24 by 24 grid.
const circle = (x: number, y: number, r: number): string => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

const paths = {
  alert: "M12 4l9.5 16h-19zM12 10v4M12 17v.2",
  architecture: "M9 3h6v6H9zM3 15h6v6H3zM15 15h6v6h-6zM12 9v3M6 15v-3h12v3",
  book: "M12 6Q8 3 3 5v14q5-2 9 1q4-3 9-1V5q-5-2-9 1v14",
  causes: `${circle(6, 5, 2)}${circle(18, 11, 2)}${circle(18, 19, 2)}M6 7v12h10M6 11h10`,
  check: "M5 13l5 5L19 7",
  chevron: "M9 6l6 6l-6 6",
  clock: `${circle(12, 12, 9)}M12 7v5l3 3`,
  close: "M6 6l12 12M18 6L6 18",
  cube: "M12 3l8 4v10l-8 4l-8-4V7zM4 7l8 4l8-4M12 11v10",
  custom: "M4 4h6v6H4zM4 14h6v6H4zM14 14h6v6h-6zM17 4v6M14 7h6",
  experiment: "M8 3h8M10 3v6L4 21h16L14 9V3M7 15h10",
  fault: "M14 3L5 14h6l-1 7l9-11h-6z",
  forward: "M4 6l8 6l-8 6zM13 6l8 6l-8 6z",
  globe: `${circle(12, 12, 9)}M3 12h18M12 3q-8 9 0 18q8-9 0-18`,
  health: "M3 12h4l3-7l4 14l3-7h4",
  link: "M9 15l6-6M11 7l2-2a4 4 0 0 1 6 6l-2 2M13 17l-2 2a4 4 0 0 1-6-6l2-2",
  list: "M9 6h11M9 12h11M9 18h11M4 6h1M4 12h1M4 18h1",
  menu: "M4 6h16M4 12h16M4 18h16",
  moon: "M20 14A8 8 0 1 1 10 4a7 7 0 0 0 10 10",
  node: "M3 4h18v6H3zM3 14h18v6H3zM7 7h.2M7 17h.2",
  pause: "M8 5v14M16 5v14",
  play: "M7 5l12 7l-12 7z",
  plus: "M12 5v14M5 12h14",
  raft: `${circle(12, 6, 3)}${circle(5, 18, 3)}${circle(19, 18, 3)}M10 9l-3 6M14 9l3 6M8 18h8`,
  rewind: "M20 6l-8 6l8 6zM11 6l-8 6l8 6z",
  scheduler: "M3 5h18l-7 8v7l-4-2v-5z",
  sliders: `${circle(9, 7, 2.5)}${circle(15, 17, 2.5)}M3 7h3M12 7h9M3 17h9M18 17h3`,
  step: "M6 5l10 7l-10 7zM19 5v14",
  sun: `${circle(12, 12, 4)}M12 3v1M12 20v1M3 12h1M20 12h1M5 5l1 1M18 18l1 1M5 19l1-1M18 6l1-1`,
  terminal: "M5 7l5 5l-5 5M13 18h7",
  volume: "M4 6a8 3 0 0 0 16 0A8 3 0 0 0 4 6v12a8 3 0 0 0 16 0V6M4 12a8 3 0 0 0 16 0",
};

export type IconName = keyof typeof paths;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
    <path d={paths[name]} />
  </svg>
);
