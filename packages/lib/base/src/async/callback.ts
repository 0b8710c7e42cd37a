/** The result of a call that takes a callback in the style of Node.js, such as a unary method of a gRPC client. */
export const resultOf = <T>(call: (done: (error: Error | null, result?: T) => void) => unknown): Promise<T> =>
  new Promise((resolve, reject) => void call((error, result) => (error === null ? resolve(result as T) : reject(error))));
