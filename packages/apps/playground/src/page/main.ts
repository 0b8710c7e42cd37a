import { mountDashboard } from "@lenj/dashboard/page/mount";
import { CoursePane } from "./course/course-pane.js";
import { Dock } from "./dock/dock.js";
import { Header } from "./header.js";
import { openSession } from "./state/sessions.js";
import { source } from "./state/simulation.js";

void openSession().then(() => {
  const root = document.getElementById("root") as HTMLElement;
  root.replaceChildren();
  mountDashboard(root, source, { header: Header, dock: Dock, side: CoursePane });
});
