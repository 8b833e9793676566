// `make lint-js` generates "openapi" from the API's document, so tsc checks the pages against it.
import type { components, paths } from "openapi";

declare global {
  type Api = components["schemas"];
  type Route = keyof paths;
  type Result<P extends Route, M extends "get" | "post"> =
    paths[P][M] extends { responses: { 200: { content: { "application/json": infer Body } } } } ? Body : never;

  type Child = Node | string | false | null | undefined | Child[];
  type Params = Record<string, string | number | boolean | null | undefined>;

  /** What a page is rendered from. */
  interface View {
    me: Api["Identity"];
    query: Record<string, string | undefined>;
    /** A file dropped on the page. */
    file?: File;
  }

  interface Column<Row> {
    name: string;
    /** The CSV value, and the cell unless `cell` is set. */
    value?: (row: Row) => string | number | undefined;
    cell?: (row: Row) => Child;
    head?: Child;
    kind?: "number" | "wide" | "buttons" | "check" | "time" | "trend" | "csv";
  }
}
