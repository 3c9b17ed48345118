import { useLayoutEffect, useRef, useState } from "./html.js";

/** A ref for an element, and the size of that element's content. */
export function useSize() {
  const element = useRef();
  const [size, setSize] = useState({ width: 0, height: 0 });
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([{ contentRect }]) =>
      setSize({ width: Math.floor(contentRect.width), height: Math.floor(contentRect.height) }),
    );
    observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return [element, size];
}
