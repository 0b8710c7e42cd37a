// Says once that an image is not simulated, which a student cannot find out by diagnosing the cluster.
import type { RawTransport } from "@lenj/client/raw/transport";
import type { VirtualLab } from "@lenj/virtual-lab/types";

const withoutDefaultTag = (image: string): string => image.replace(/:latest$/, "");
const repositoryOf = (image: string): string => image.replace(/^(docker\.io\/)?(library\/)?|(:[^/@]*)?(@.*)?$/g, "");

export class ImageNotices {
  readonly silenced = new Set<string>();

  constructor(lab: VirtualLab, notify: (text: string) => void) {
    lab.onPullFailure((pulled) => {
      const image = withoutDefaultTag(pulled);
      // A real lab has no other images in lenj.local either.
      const isSimulated = image.startsWith("lenj.local/") || lab.images.names().map(repositoryOf).includes(repositoryOf(image));
      if (isSimulated || this.silenced.has(image)) return;
      this.silenced.add(image);
      notify(`The playground does not simulate the image ${image}, so its pods cannot start. See \`lenj image list\`.`);
    });
  }

  /** For the setup of lessons and incidents. The images that it sends get no notice: diagnosing them is the exercise. */
  silencing(transport: RawTransport): RawTransport {
    return {
      ...transport,
      request: (request) => {
        for (const [, image = ""] of request.body?.matchAll(/"(?:image|value)":"([^"]+)"/g) ?? [])
          this.silenced.add(withoutDefaultTag(image));
        return transport.request(request);
      },
    };
  }
}
