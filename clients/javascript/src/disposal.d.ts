// TypeScript knows this symbol only from 5.2 on.
interface SymbolConstructor {
  readonly asyncDispose: unique symbol;
}
