// The bundler turns an imported style sheet into the report's styles.
declare module '*.css';
