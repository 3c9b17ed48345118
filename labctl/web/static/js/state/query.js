import { useEffect, useRef, useState } from "../ui/html.js";
import { language } from "./language.js";
import { request } from "./server.js";
import { state } from "./store.js";

/**
 * Asks the server, and again when the language or `revision` changes or the connection is back.
 * Returns {data, problem, retry}; both are null while it loads. A null path asks nothing.
 *
 * The previous answer to the same question stays until the next one arrives. One request runs at a time,
 * because a failover changes the revision faster than the server can answer.
 */
export function useQuery(path, { query, body, revision } = {}) {
  const question = JSON.stringify([path, query, body]);
  const [answer, setAnswer] = useState({});
  const [retries, setRetries] = useState(0);
  const previous = useRef({});
  const connected = state.connection === "open";

  useEffect(() => {
    if (!path || !connected) return undefined;
    let wanted = true;
    const ask = () =>
      request(body ? "POST" : "GET", path, { query, body })
        .then(
          (data) => ({ data }),
          ({ problem }) => ({ problem }),
        )
        .then((outcome) => previous.current.question === question && setAnswer({ question, ...outcome }));
    const turn = previous.current.question === question ? previous.current.done : Promise.resolve();
    previous.current = { question, done: turn.then(() => wanted && ask()) };
    return () => {
      wanted = false;
    };
  }, [question, JSON.stringify(revision), language(), connected, retries]);

  const { data = null, problem = null } = answer.question === question ? answer : {};
  return { data, problem, retry: () => setRetries(retries + 1) };
}
