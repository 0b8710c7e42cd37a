import { unavailableInBrowser } from "@lenj/base";
import type { WebhookCaller } from "../../core/webhook.js";

export class WebhookClient implements WebhookCaller {
  async call(): Promise<never> {
    return unavailableInBrowser("call a webhook");
  }

  close(): void {}
}
